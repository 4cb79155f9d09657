import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { allPages } from '../../api/list'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Server } from '../../api/types'
import { IconPlus } from '../../components/icons'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { fixedList } from '../../components/list/fixedList'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { SimulationNote } from '../../components/sesam/OriginView'
import { capitalise, plural } from '../../text/format'
import { AddServer } from './AddServer'
import { serverModes, serverSearch, serverStatuses } from './search'
import { columnsWithoutFigures, ServerCard, serverColumns } from './serverColumns'
import { clientsWithProblems, faultText, modesOf, problems, problemsOf, selectServers } from './serverList'

const allServers = () => allPages((query) => unwrap(api.GET('/v1/servers', { params: { query } })))

const csvRows = async (servers: Server[]) =>
  servers.map((server) => ({
    name: server.name,
    status: server.status,
    mode: server.cluster_mode,
    sync: server.sync.status,
    site: server.site,
    release: server.version,
    clients: server.figures?.clients,
    need_attention: server.figures && clientsWithProblems(server),
    failed: server.figures?.last_24h.failed,
    problem: faultText(server),
    scheduled_tasks: server.server?.scheduled_tasks,
    full_bytes: server.server?.full_bytes,
  }))

/** Lists the SEP sesam servers, those with problems first. */
export function ServersPage() {
  const [search, setSearch] = useSearchState(serverSearch)
  const query = useQuery({
    queryKey: keys.top('nodes', { servers: true }),
    queryFn: async () => ({ items: await allServers() }),
    refetchInterval: 10_000, // the event stream does not report figures
  })
  const all = query.data?.items ?? []
  const list = fixedList({
    rows: query.data && selectServers(all, search),
    problem: query.error ? asProblem(query.error) : undefined,
    refresh: () => void query.refetch(),
  })
  const navigate = useNavigate()
  const cannotAdd = useDisabledReason('nodes:write')

  const { q, status, mode, problem, site } = search
  const filtered = q !== '' || status.length + mode.length + problem.length + site.length > 0
  const clear = () => setSearch({ q: '', status: [], mode: [], problem: [], site: [] })
  const add = () => setSearch({ add: 'server' }, { push: true })
  const open = (name: string, replace = false) => void navigate({ to: '/servers/$name', params: { name }, replace })
  const sites = [...new Set(all.flatMap((server) => server.site || []))].sort()

  const filter = (
    field: 'status' | 'mode' | 'problem' | 'site',
    offered: readonly string[],
    valuesOf: (server: Server) => string[],
    label = capitalise,
  ) => (
    <Filter
      name={capitalise(field)}
      values={search[field]}
      choices={offered.map((value) => ({
        value,
        label: label(value),
        count: all.filter((server) => valuesOf(server).includes(value)).length,
      }))}
      onChange={(values) => setSearch({ [field]: values })}
    />
  )

  return (
    <Page
      title="Servers"
      note={query.data && `${plural(all.length, 'SEP sesam server')} · figures as reported`}
      actions={
        <Action variant="filled" leftSection={<IconPlus size={16} />} onClick={add} disabledReason={cannotAdd}>
          Add SEP sesam server
        </Action>
      }
      fullHeight
    >
      <SimulationNote />
      <div className="card card-fills">
        <FilterBar
          hint="Name, address, site or label"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          {filter('status', serverStatuses, (server) => [server.status])}
          {filter('mode', serverModes, modesOf)}
          {filter('problem', Object.keys(problems), problemsOf, (key) => problems[key]!.label)}
          {sites.length > 0 && filter('site', sites, (server) => [server.site], String)}
        </FilterBar>
        <DataGrid
          noun="server"
          list={list}
          columns={all.every((server) => server.figures) ? serverColumns : columnsWithoutFigures}
          card={(server) => <ServerCard server={server} />}
          csvRows={csvRows}
          nameOf={(server) => server.name}
          sort={search.sort}
          onSort={(sort) => setSearch({ sort })}
          onOpen={(server) => open(server.name)}
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty title="No SEP sesam servers yet" action="Add server" onAction={add} disabledReason={cannotAdd}>
              The grid watches the clients, backups and datastores of each server, and can manage its users.
            </Empty>
          }
        />
      </div>
      <AddServer
        opened={search.add !== ''}
        onClose={() => setSearch({ add: '' }, { push: true })}
        onAdded={(name) => open(name, true)}
      />
    </Page>
  )
}
