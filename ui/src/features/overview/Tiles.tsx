import type { ReactNode } from 'react'
import type { Cluster, Stats } from '../../api/types'
import type { Target } from '../../components/alerts/alerts'
import { TargetLink } from '../../components/alerts/TargetLink'
import { Meter, type Part } from '../../components/status/Meter'
import { fullPercent, SpaceMeter } from '../../components/status/SpaceMeter'
import { bytes, count, plural } from '../../text/format'

interface Props {
  stats: Stats | undefined
  cluster: Cluster | undefined
}

/** The five key figures of the grid. */
export function Tiles({ stats, cluster }: Props) {
  return (
    <div className="tiles">
      <NodesTile stats={stats} />
      <SuccessTile stats={stats} />
      <RunningTile stats={stats} />
      <StorageTile stats={stats} />
      <ManagersTile cluster={cluster} />
    </div>
  )
}

interface TileProps {
  title: string
  figure: string
  of: string
  note: string
  meter: ReactNode
}

/** The page behind each figure. */
const targets: Record<string, Target> = {
  'Nodes online': { page: 'nodes' },
  'Backup success, 24 h': { page: 'backups', search: { status: 'failed' } },
  'Running now': { page: 'backups', search: { status: 'running' } },
  'Storage used': { page: 'clients', search: { sort: '-used' } },
  'Manager cluster': { page: 'cluster' },
}

function Tile({ title, figure, of, note, meter }: TileProps) {
  return (
    <div className="card tile">
      <TargetLink to={targets[title]!} className="tile-title">
        {title}
      </TargetLink>
      <p className="tile-figure">
        {figure} <small>{of}</small>
      </p>
      {meter}
      <p className="tile-note">{note}</p>
    </div>
  )
}

const loadingTile = { figure: '–', of: '', note: '\u00a0', meter: <Meter label="Loading" parts={[]} total={1} /> }

function NodesTile({ stats }: Pick<Props, 'stats'>) {
  if (!stats) return <Tile title="Nodes online" {...loadingTile} />
  const { total, by_status, asleep = 0 } = stats.nodes
  const countWithStatus = (status: string) => by_status[status] ?? 0
  const offline = countWithStatus('offline') - asleep
  const parts: Part[] = [
    { key: 'online', count: countWithStatus('online'), tone: 'green' },
    { key: 'joining', count: countWithStatus('joining'), tone: 'blue' },
    { key: 'degraded', count: countWithStatus('degraded'), tone: 'amber' },
    { key: 'offline', count: offline, tone: 'red' },
    { key: 'asleep', count: asleep, tone: 'grey' },
  ]
  const problemTexts = [
    offline > 0 && `${count(offline)} offline`,
    asleep > 0 && `${count(asleep)} asleep`,
    countWithStatus('degraded') > 0 && `${count(countWithStatus('degraded'))} degraded`,
    countWithStatus('disabled') > 0 && `${count(countWithStatus('disabled'))} disabled`,
    countWithStatus('unknown') > 0 && `${count(countWithStatus('unknown'))} unknown without a leader`,
  ].filter(Boolean)
  return (
    <Tile
      title="Nodes online"
      figure={count(countWithStatus('online'))}
      of={`of ${count(total)}`}
      note={
        problemTexts.join(', ') ||
        (countWithStatus('online') === total
          ? 'All online'
          : `${count(total - countWithStatus('online'))} joining or left`)
      }
      meter={<Meter label={`${countWithStatus('online')} of ${total} nodes are online`} parts={parts} total={total} />}
    />
  )
}

function SuccessTile({ stats }: Pick<Props, 'stats'>) {
  if (!stats) return <Tile title="Backup success, 24 h" {...loadingTile} />
  const { succeeded, warning, failed, suspicious = 0 } = stats.backups.last_24h
  const all = succeeded + warning + failed
  const words = [
    failed > 0 && `${count(failed)} failed`,
    suspicious > 0 && `${count(suspicious)} suspicious`,
    warning > suspicious && `${count(warning - suspicious)} with warnings`,
  ].filter(Boolean)
  return (
    <Tile
      title="Backup success, 24 h"
      figure={all === 0 ? '–' : successRate(succeeded + warning - suspicious, all)}
      of={`of ${count(all)}`}
      note={words.join(', ') || (all === 0 ? 'No backups completed yet' : 'None failed')}
      meter={
        <Meter
          label={`${succeeded} succeeded, ${warning} with warnings, ${failed} failed`}
          parts={[
            { key: 'succeeded', count: succeeded, tone: 'green' },
            { key: 'warning', count: warning, tone: 'amber' },
            { key: 'failed', count: failed, tone: 'red' },
          ]}
        />
      }
    />
  )
}

/** Formats the success rate: "99.4 %". It is 100 % only if no backup failed. */
export function successRate(good: number, all: number): string {
  if (good >= all) return '100 %'
  return `${Math.min(99.9, Math.floor((good / all) * 1000) / 10).toFixed(1)} %`
}

function RunningTile({ stats }: Pick<Props, 'stats'>) {
  if (!stats) return <Tile title="Running now" {...loadingTile} />
  const { running, by_status } = stats.backups
  const waiting = ['queued', 'assigned', 'interrupted'].reduce((sum, status) => sum + (by_status[status] ?? 0), 0)
  return (
    <Tile
      title="Running now"
      figure={count(running)}
      of={running === 1 ? 'backup' : 'backups'}
      note={waiting > 0 ? `${count(waiting)} waiting` : 'None waiting'}
      meter={
        <Meter
          label={`${running} running, ${waiting} waiting`}
          parts={[{ key: 'running', count: running, tone: 'blue' }]}
          total={running + waiting}
        />
      }
    />
  )
}

function StorageTile({ stats }: Pick<Props, 'stats'>) {
  if (!stats) return <Tile title="Storage used" {...loadingTile} />
  const { used, capacity, free, unlimited } = stats.storage
  if (unlimited && capacity === 0)
    return (
      <Tile title="Storage used" figure={bytes(unlimited.used)} of="" note="In buckets, without a limit" meter={null} />
    )

  const space = { total: capacity, used, free }
  const rest = `${bytes(free)} free${unlimited ? `, plus ${bytes(unlimited.used)} in buckets` : ''}`
  return (
    <Tile
      title="Storage used"
      figure={bytes(used)}
      of={capacity > 0 ? `of ${bytes(capacity)}` : ''}
      note={capacity > 0 ? `${fullPercent(space)} full, ${rest}` : 'No storage has reported yet'}
      meter={<SpaceMeter space={space} />}
    />
  )
}

function ManagersTile({ cluster }: Pick<Props, 'cluster'>) {
  if (!cluster) return <Tile title="Manager cluster" {...loadingTile} />
  const voters = cluster.members.filter((member) => member.voter)
  const healthy = voters.filter((member) => member.healthy)
  const spares = cluster.members.filter((member) => member.spare && member.healthy).length
  const toleratedFailures = Math.max(0, cluster.failure_tolerance)
  return (
    <Tile
      title="Manager cluster"
      figure={count(healthy.length)}
      of={`of ${count(voters.length)} healthy${spares > 0 ? `, ${plural(spares, 'spare')}` : ''}`}
      note={cluster.leader ? `Tolerates ${plural(toleratedFailures, 'failure')}` : 'No leader'}
      meter={
        <Meter
          segments
          label={`${healthy.length} of ${voters.length} managers are healthy`}
          parts={[...voters]
            .sort((a, b) => Number(b.healthy) - Number(a.healthy))
            .map((member) => ({ key: member.id, count: 1, tone: member.healthy ? 'green' : 'red' }))}
        />
      }
    />
  )
}
