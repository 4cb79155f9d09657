import { useNavigate } from '@tanstack/react-router'
import { asProblem } from '../../api/problem'
import { useCluster, useDisabledReason, useRight, useStats } from '../../api/session'
import { HistoryView } from '../../components/history/HistoryView'
import { IconPlus } from '../../components/icons'
import { Action } from '../../components/page/Action'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { noTaskSelected } from '../../components/page/search'
import { count, plural } from '../../text/format'
import { AttentionCard, useAttention, useSilencedCount } from './AttentionCard'
import { CapacityCard } from './CapacityCard'
import { ProtectionCard } from './ProtectionCard'
import { RunningCard } from './RunningCard'
import { Tiles } from './Tiles'
import { UpcomingCard } from './UpcomingCard'
import './overview.css'

/** The overview of the whole grid. */
export function OverviewPage() {
  const stats = useStats()
  const cluster = useCluster()
  const attention = useAttention()
  const silenced = useSilencedCount()
  const navigate = useNavigate()
  const seesBackups = useRight('backups:read')
  const seesTasks = useRight('data:read')
  const cannotRun = useDisabledReason('backups:run')
  const note = stats.data
    ? `${plural(stats.data.nodes.total, 'node')}. ${problemsText(attention.length, silenced)}`
    : ''
  return (
    <Page
      title="Overview"
      note={note}
      actions={
        <Action
          variant="filled"
          leftSection={<IconPlus size={16} />}
          onClick={() => void navigate({ to: '/backups', search: { run: noTaskSelected } })}
          disabledReason={cannotRun}
        >
          Run backup
        </Action>
      }
    >
      {stats.error && <ErrorPanel problem={asProblem(stats.error)} onRetry={() => void stats.refetch()} />}
      <div className="overview overview-first">
        <AttentionCard items={attention} />
        <ProtectionCard />
      </div>
      <div className="overview overview-first">
        {seesBackups && (
          <section className="card card-pad">
            <div className="card-head">
              <h2>History</h2>
            </div>
            <HistoryView />
          </section>
        )}
        {seesTasks && <UpcomingCard />}
      </div>
      <Tiles stats={stats.data} cluster={cluster.data} />
      <div className="overview overview-first">
        <RunningCard running={stats.data?.backups.running ?? 0} />
        <CapacityCard stats={stats.data} />
      </div>
    </Page>
  )
}

function problemsText(problems: number, silenced: number): string {
  if (problems === 0) return silenced > 0 ? `${plural(silenced, 'silenced alert')}.` : 'No problems.'
  return problems === 1 ? '1 problem needs attention.' : `${count(problems)} problems need attention.`
}
