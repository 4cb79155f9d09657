import type { SyncState } from '../../api/types'
import { IconSesam } from '../../components/icons'
import type { Column } from '../../components/list/column'
import { Ago } from '../../components/page/Ago'
import { driftText } from '../../components/sesam/sync'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, syncStates } from '../../components/status/states'
import { capitalise, count, plural } from '../../text/format'

export function SyncBadge({ state }: { state: SyncState }) {
  return <StateBadge look={lookOf(syncStates, state.status)} title={state.error || undefined} />
}

/** Describes the revision that a server has reached: "41 of 44". */
export function revisionText(state: Pick<SyncState, 'cluster_mode' | 'wanted_revision' | 'reached_revision'>): string {
  if (state.cluster_mode !== 'managed') return '–'
  const { wanted_revision: wanted, reached_revision: reached } = state
  return wanted === reached ? count(wanted) : `${count(reached)} of ${count(wanted)}`
}

/** Leaves a cell empty for standalone servers, which are not synchronised. */
const ifManaged = (cell: Column<SyncState>['cell']) => (state: SyncState) =>
  state.cluster_mode === 'managed' && cell(state)

function noteText({ error, missed_withdrawals: missed, unsynced, namesakes, cluster_mode }: SyncState): string {
  if (missed) return `Has missed ${plural(missed, 'withdrawal')}: ${error}`
  if (error) return capitalise(error)
  if (unsynced?.length) return `Can’t be synchronised: ${unsynced.join(', ')}`
  if (namesakes) return plural(namesakes, 'unlinked namesake')
  return cluster_mode === 'managed' ? '' : 'Keeps its own users'
}

/** The columns of the list of servers. */
export const syncColumns: Column<SyncState>[] = [
  {
    id: 'node',
    title: 'Server',
    width: 'minmax(150px, 1.2fr)',
    sort: 'node',
    cell: (state) => (
      <span className="cell-name">
        <IconSesam size={16} stroke={1.6} aria-hidden="true" />
        <span>{state.node}</span>
      </span>
    ),
  },
  { id: 'status', title: 'Status', width: '152px', sort: 'status', cell: (state) => <SyncBadge state={state} /> },
  { id: 'mode', title: 'Mode', width: '100px', cell: (state) => capitalise(state.cluster_mode) },
  {
    id: 'revision',
    title: 'Revision',
    width: '104px',
    cell: ifManaged((state) => <span className="cell-number">{revisionText(state)}</span>),
  },
  {
    id: 'drift',
    title: 'Differences',
    width: '96px',
    cell: ifManaged((state) => (
      <span className={state.drift > 0 ? 'cell-warn' : 'cell-muted'}>{driftText(state.drift)}</span>
    )),
  },
  {
    id: 'waiting',
    title: 'Pending passwords',
    width: '128px',
    cell: ifManaged(({ waiting_passwords: n }) => (
      <span className={n > 0 ? 'cell-warn' : 'cell-muted'}>{n > 0 ? count(n) : 'none'}</span>
    )),
  },
  {
    id: 'at',
    title: 'Last sync',
    width: '92px',
    cell: ifManaged((state) => (
      <span className="cell-muted cell-number">
        <Ago at={state.reached_at} />
      </span>
    )),
  },
  {
    id: 'error',
    title: 'Note',
    essential: true,
    width: 'minmax(160px, 2fr)',
    cell: (state) => <span title={noteText(state)}>{noteText(state)}</span>,
  },
]

/** Card layout for narrow screens. */
export function SyncCard({ state }: { state: SyncState }) {
  const managed = state.cluster_mode === 'managed'
  return (
    <>
      <span className="card-name">{state.node}</span>
      <span>
        <SyncBadge state={state} />
      </span>
      <span className="card-note">
        {noteText(state) || `Revision ${revisionText(state)}, differences: ${driftText(state.drift)}`}
      </span>
      <span className="card-side">{managed && <Ago at={state.reached_at} />}</span>
    </>
  )
}
