import type { Server } from '../../api/types'
import type { Column } from '../../components/list/column'
import { DatastoreMeter } from '../../components/sesam/Datastore'
import { loadText } from '../../components/sesam/servers'
import { Meter } from '../../components/status/Meter'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates, syncStates } from '../../components/status/states'
import { count, plural } from '../../text/format'
import { modeText, NodeBadge, NodeIcon } from './columns'
import { clientsWithProblems, faultText, fullestSpace } from './serverList'
import './servers.css'

const muted = (text: string) => <span className="cell-muted">{text}</span>

function clientsText(server: Server): string {
  const all = server.figures?.clients ?? 0
  const bad = clientsWithProblems(server)
  if (all === 0) return 'no clients known'
  if (bad > 0) return `${count(bad)} of ${count(all)} ${bad === 1 ? 'needs' : 'need'} attention`
  return `${count(server.figures?.by_status.protected ?? 0)} of ${count(all)} protected`
}

function Clients({ server }: { server: Server }) {
  const counts = server.figures?.by_status ?? {}
  const parts = Object.entries(protectionStates).map(([key, { tone }]) => ({ key, tone, count: counts[key] ?? 0 }))

  return (
    <span className="cell-meter">
      <Meter label={plural(server.figures?.clients ?? 0, 'client')} parts={parts} />
      <span className={clientsWithProblems(server) > 0 ? 'cell-warn' : undefined}>{clientsText(server)}</span>
    </span>
  )
}

/** Counts the tasks of a server by the result of their last run within 24 hours. */
export function LastNight({ server: { figures } }: { server: Server }) {
  if (!figures?.results_at) return muted('not read yet')

  const { succeeded, warning, failed, suspicious = 0 } = figures.last_24h
  if (succeeded + warning + failed === 0) return muted('no completed run')
  return (
    <span className="server-results">
      {failed > 0 && <span className="cell-error">{count(failed)} failed, </span>}
      {suspicious > 0 && <span className="cell-warn">{count(suspicious)} suspicious, </span>}
      <span>{count(succeeded + warning - suspicious)} good</span>
    </span>
  )
}

export function ServerSync({ server: { sync } }: { server: Server }) {
  if (sync.cluster_mode !== 'managed') return muted('keeps its own users')
  return <StateBadge look={lookOf(syncStates, sync.status)} title={sync.error || undefined} />
}

const figureColumns: Column<Server>[] = [
  {
    id: 'clients',
    title: 'Clients',
    essential: true,
    width: 'minmax(236px, 1.4fr)',
    sort: 'clients',
    cell: (server) => <Clients server={server} />,
  },
  {
    id: 'night',
    title: 'Last night',
    width: 'minmax(110px, 1.2fr)',
    sort: 'failed',
    cell: (server) => <LastNight server={server} />,
  },
  {
    id: 'space',
    title: 'Fullest datastore',
    width: '116px',
    sort: 'space',
    cell: (server) => <DatastoreMeter space={fullestSpace(server)} />,
  },
]

/** The columns of the list of servers. */
export const serverColumns: Column<Server>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(116px, 1fr)',
    sort: 'name',
    cell: (server) => (
      <span className="cell-name">
        <NodeIcon node={server} />
        <span>{server.name}</span>
      </span>
    ),
  },
  { id: 'status', title: 'Status', width: '92px', sort: 'status', cell: (server) => <NodeBadge node={server} /> },
  { id: 'mode', title: 'Mode', width: '84px', sort: 'mode', cell: modeText },
  ...figureColumns,
  {
    id: 'reason',
    title: 'Sync or problem',
    essential: true,
    width: 'minmax(148px, 1.3fr)',
    cell: (server) => {
      const fault = faultText(server)
      return fault ? (
        <span className="cell-warn" title={fault}>
          {fault.split(': ')[0]}
        </span>
      ) : (
        <ServerSync server={server} />
      )
    },
  },
  { id: 'load', title: 'Scheduled load', width: '128px', sort: 'load', cell: loadText },
  { id: 'site', title: 'Site', width: 'minmax(72px, 0.6fr)', sort: 'site', cell: (server) => server.site },
  { id: 'version', title: 'Release', width: '68px', sort: 'version', cell: (server) => server.version },
]

/** The columns for users who may not see clients and backups. */
export const columnsWithoutFigures = serverColumns.filter((column) => !figureColumns.includes(column))

/** Card layout for narrow screens. */
export function ServerCard({ server }: { server: Server }) {
  return (
    <>
      <span className="card-name">{server.name}</span>
      <span>
        <NodeBadge node={server} />
      </span>
      <span className="card-note">
        {faultText(server) ? (
          <span className="cell-warn">{faultText(server)}</span>
        ) : (
          server.figures && <Clients server={server} />
        )}
      </span>
      <span className="card-side">{modeText(server)}</span>
    </>
  )
}
