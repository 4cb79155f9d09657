import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, useList } from '../../api/list'
import { useDisabledReason } from '../../api/session'
import type { SyncState } from '../../api/types'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { useSelection } from '../../components/list/useSelection'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { lookOf, syncStates } from '../../components/status/states'
import { capitalise, plural } from '../../text/format'
import { Conflicts } from './Conflicts'
import { SyncCard, syncColumns } from './columns'
import { RunDialog } from './RunDialog'
import { SyncDrawer } from './SyncDrawer'
import { clusterModes, syncSearch } from './search'
import './sync-page.css'

interface Params {
  q?: string
  cluster_mode?: string[]
  sort: string
}

const listing: Listing<SyncState, Params> = {
  noun: 'sync',
  pollInterval: 3000, // the event stream does not report sync states
  fetch: (query) => unwrap(api.GET('/v1/sync', { params: { query } })),
  matches: (state, p) => matchesFilter(p.cluster_mode, state.cluster_mode) && hasText(p.q, state.node),
  mayMoveRow: (a, b) => a.status !== b.status || a.node !== b.node,
}

/** Summarises the states: "2 managed servers: 1 drifted, 1 in sync". */
export function summary(rows: Pick<SyncState, 'status'>[]): string {
  const managed = rows.filter((row) => row.status !== 'standalone')
  if (managed.length === 0) return 'no managed servers'
  const states = Object.keys(syncStates).map((status) => ({
    status,
    n: managed.filter((row) => row.status === status).length,
  }))
  const parts = states
    .filter(({ n }) => n > 0)
    .map(
      ({ status, n }) =>
        `${n} ${status === 'waiting' ? 'without some passwords' : lookOf(syncStates, status).word.toLowerCase()}`,
    )
  return `${plural(managed.length, 'managed server')}: ${parts.join(', ')}`
}

/** Lists the SEP sesam servers with their sync state, and the conflicts. */
export function SyncPage() {
  const [search, setSearch] = useSearchState(syncSearch)
  const { q, mode, sort, server } = search
  const params = useMemo(() => ({ q: q || undefined, cluster_mode: mode, sort }), [q, mode, sort])
  const list = useList(listing, params)
  const selection = useSelection('sync', list)
  const [running, setRunning] = useState<string[]>()
  const cannotRun = useDisabledReason('users:write')
  const filtered = q !== '' || mode.length > 0
  const clear = () => setSearch({ q: '', mode: [] })
  const chosen = selection.rows.filter((state) => state.cluster_mode === 'managed')

  return (
    <Page
      title="Sync"
      note={list.loading ? '' : capitalise(summary(list.rows.filter((row) => row.cluster_mode === 'managed')))}
      actions={
        <Action variant="filled" onClick={() => setRunning([])} disabledReason={cannotRun}>
          Sync all…
        </Action>
      }
      fullHeight
    >
      <div className="card card-fills">
        <FilterBar hint="Server" text={q} onText={(text) => setSearch({ q: text })} filtered={filtered} onClear={clear}>
          <Filter
            name="Mode"
            values={mode}
            choices={clusterModes.map((value) => ({ value, label: capitalise(value) }))}
            onChange={(values) => setSearch({ mode: clusterModes.filter((m) => values.includes(m)) })}
          />
        </FilterBar>
        <DataGrid
          noun="server"
          list={list}
          columns={syncColumns}
          card={(state) => <SyncCard state={state} />}
          nameOf={(state) => state.node}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selection={selection}
          onOpen={(state) => setSearch({ server: state.node }, { push: true })}
          openedId={list.rows.find((state) => state.node === server)?.id}
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty title="No SEP sesam servers yet">
              Add servers on the Servers page. Managed servers get the users, groups and access lists of the cluster.
            </Empty>
          }
        />
        <BulkBar selection={selection}>
          <BulkAction
            onClick={() => setRunning(chosen.map((state) => state.node))}
            only={chosen}
            disabledReason={cannotRun}
          >
            Sync now
          </BulkAction>
          {chosen.length === 0 && <span>None is managed</span>}
        </BulkBar>
      </div>
      <Conflicts />
      <SyncDrawer
        server={server}
        state={list.rows.find((state) => state.node === server)}
        onClose={() => setSearch({ server: '' }, { push: true })}
        onRun={(name) => setRunning([name])}
      />
      <RunDialog servers={running} onClose={() => setRunning(undefined)} />
    </Page>
  )
}
