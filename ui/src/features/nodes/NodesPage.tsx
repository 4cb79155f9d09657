import { useNavigate } from '@tanstack/react-router'
import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, thenByName, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { useDisabledReason, useStats } from '../../api/session'
import type { Node } from '../../api/types'
import { useNodesOf } from '../../components/form/names'
import { IconPlus } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { type Choice, Filter, FilterBar } from '../../components/list/FilterBar'
import { LabelFilterOf, useLabelsAmong } from '../../components/list/labels'
import { useSelection } from '../../components/list/useSelection'
import { roleName, roles } from '../../components/nodes/roles'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { lookOf, nodeStates } from '../../components/status/states'
import { capitalise, plural } from '../../text/format'
import { AddNode } from './AddNode'
import { NodeCard, nodeColumns } from './columns'
import { DrainDialog, RemoveNodeDialog } from './dialogs'
import { ModeDialog } from './ModeDialog'
import { NodeDrawer } from './NodeDrawer'
import { RemovableDisks } from './removable'
import { allModes, nodeSearch, statuses } from './search'

interface Params {
  q?: string
  status?: string[]
  role?: string[]
  mode?: string[]
  site?: string[]
  label?: string[]
  sort: string
}

const listing: Listing<Node, Params> = {
  noun: 'nodes',
  fetch: (query) => unwrap(api.GET('/v1/nodes', { params: { query } })),
  matches: (node, p) =>
    matchesFilter(p.status, node.status) &&
    matchesFilter(p.role, ...node.roles) &&
    matchesFilter(p.mode, node.mode, node.cluster_mode ?? '') &&
    matchesFilter(p.site, node.site) &&
    hasText(p.q, node.name, node.id, node.address),
  mayMoveRow: (a, b) => a.status !== b.status || a.mode !== b.mode || a.name !== b.name || a.site !== b.site,
}

/** Lists all nodes of the grid. */
export function NodesPage() {
  const [search, setSearch] = useSearchState(nodeSearch)
  const { q, status, role, mode, site, sort } = search
  const firstNodes = useNodesOf().data?.items ?? []
  const label = useLabelsAmong(firstNodes, search)
  const params = useMemo(
    () => ({ q: q || undefined, status, role, mode, site, label, sort: thenByName(sort) }),
    [q, status, role, mode, site, label, sort],
  )
  const list = useList(listing, params)
  const selection = useSelection('nodes', list)
  const chosen = selection.rows
  const [changing, setChanging] = useState<Node[]>([])
  const [draining, setDraining] = useState<Node[]>([])
  const [removing, setRemoving] = useState<Node[]>([])
  const navigate = useNavigate()
  const add = (what: 'node' | '') => setSearch({ add: what }, { push: true })
  const disabledReason = useDisabledReason('nodes:write')
  const cannotAddNode = useDisabledReason('tokens:write')
  const filtered = q !== '' || [status, role, mode, site, label].some((values) => values.length > 0)
  const clear = () => setSearch({ q: '', label: [], status: [], role: [], mode: [], site: [] })
  const stats = useStats().data
  const liveText = useLiveText()
  const sites = useSites(list.rows)

  return (
    <Page
      title="Nodes"
      note={stats ? `${plural(stats.nodes.total, 'node')} · ${liveText}` : ''}
      actions={
        <>
          <Action
            onClick={() => void navigate({ to: '/servers', search: { add: 'server' } })}
            disabledReason={disabledReason}
          >
            Add SEP sesam server
          </Action>
          <Action
            variant="filled"
            leftSection={<IconPlus size={16} />}
            onClick={() => add('node')}
            disabledReason={cannotAddNode}
          >
            Add node
          </Action>
        </>
      }
      fullHeight
    >
      <RemovableDisks />
      <div className="card card-fills">
        <FilterBar
          hint="Name, address, label or ID"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="Status"
            values={status}
            choices={statuses.map((value) => ({
              value,
              label: lookOf(nodeStates, value).word,
              count: stats && (stats.nodes.by_status[value] ?? 0),
            }))}
            onChange={(values) => setSearch({ status: statuses.filter((s) => values.includes(s)) })}
          />
          <Filter
            name="Role"
            values={role}
            choices={roles.map((value) => ({
              value,
              label: value === 'sesam-server' ? `${roleName(value)} or its agent` : roleName(value),
              count: stats && (stats.nodes.by_role[value] ?? 0),
            }))}
            onChange={(values) => setSearch({ role: roles.filter((r) => values.includes(r)) })}
          />
          <Filter
            name="Mode"
            values={mode}
            choices={allModes.map((value) => ({ value, label: capitalise(value) }))}
            onChange={(values) => setSearch({ mode: allModes.filter((m) => values.includes(m)) })}
          />
          <Filter name="Site" values={site} choices={sites} onChange={(values) => setSearch({ site: values })} />
          <LabelFilterOf rows={[...firstNodes, ...list.rows]} values={search.label} onChange={setSearch} />
        </FilterBar>
        <DataGrid
          noun="node"
          list={list}
          columns={nodeColumns}
          card={(node) => <NodeCard node={node} />}
          nameOf={(node) => node.name}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selection={selection}
          onOpen={(node) => setSearch({ node: node.name }, { push: true })}
          openedId={list.rows.find((node) => node.name === search.node || node.id === search.node)?.id}
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty title="No nodes yet" action="Add node" onAction={() => add('node')} disabledReason={cannotAddNode}>
              A node manages the grid, runs backups or stores them. You get a command to run on the new machine.
            </Empty>
          }
        />
        <BulkBar selection={selection}>
          <BulkAction onClick={() => setChanging(chosen)} disabledReason={disabledReason}>
            Set mode
          </BulkAction>
          <BulkAction onClick={() => setDraining(chosen)} disabledReason={disabledReason}>
            Drain
          </BulkAction>
        </BulkBar>
      </div>
      <NodeDrawer
        node={search.node}
        onClose={() => setSearch({ node: '' }, { push: true })}
        onMode={(node) => setChanging([node])}
        onDrain={(node) => setDraining([node])}
        onRemove={(node) => {
          setRemoving([node])
          setSearch({ node: '' }) // the drawer must not request a removed node
        }}
      />
      <DrainDialog nodes={draining} onClose={() => setDraining([])} onDone={selection.select} />
      <RemoveNodeDialog nodes={removing} onClose={() => setRemoving([])} />
      <AddNode opened={search.add === 'node'} onClose={() => add('')} />
      <ModeDialog nodes={changing} onClose={() => setChanging([])} onDone={selection.select} />
    </Page>
  )
}

/** Returns the sites of all nodes loaded so far, so that a filter does not remove the other options. */
function useSites(rows: Node[]): Choice[] {
  const [seen] = useState(() => new Set<string>())
  return useMemo(() => {
    for (const node of rows) if (node.site) seen.add(node.site)
    return [...seen].sort().map((value) => ({ value, label: value }))
  }, [rows, seen])
}
