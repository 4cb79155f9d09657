import { useNavigate } from '@tanstack/react-router'
import { asProblem } from '../../api/problem'
import { useCluster, useDisabledReason, useRight, useStats } from '../../api/session'
import { useProtection } from '../../components/alerts/protection'
import { HistoryView } from '../../components/history/HistoryView'
import { IconPlus } from '../../components/icons'
import { Action } from '../../components/page/Action'
import { Card } from '../../components/page/Card'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { noTaskSelected } from '../../components/page/search'
import { plural } from '../../text/format'
import { AttentionCard, useAttention, useDoubt, useSilencedCount } from './AttentionCard'
import { countProblems, problemsText } from './attention'
import { CapacityCard } from './CapacityCard'
import { FirstSteps } from './FirstSteps'
import { GridCard } from './GridCard'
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
  const doubt = useDoubt()
  const navigate = useNavigate()
  const seesBackups = useRight('backups:read')
  const seesTasks = useRight('data:read')
  const seesNodes = useRight('nodes:read')
  const isEmpty = useProtection().data?.clients === 0 // those of SEP sesam servers have no history here
  const cannotRun = useDisabledReason('backups:run')
  const verdict = (countProblems(attention) === 0 && doubt) || problemsText(attention, silenced)
  const note = stats.data ? `${plural(stats.data.nodes.total, 'node')}. ${verdict}` : ''
  return (
    <Page
      title="Overview"
      note={note}
      actions={
        !isEmpty && (
          <Action
            variant="filled"
            leftSection={<IconPlus size={16} />}
            onClick={() => void navigate({ to: '/backups', search: { run: noTaskSelected } })}
            disabledReason={cannotRun}
          >
            Run backup
          </Action>
        )
      }
    >
      {stats.error && <ErrorPanel problem={asProblem(stats.error)} onRetry={() => void stats.refetch()} />}
      <FirstSteps />
      <Tiles stats={stats.data} cluster={cluster.data} />
      <div className="overview">
        <div>
          <AttentionCard items={attention} />
          {seesBackups && !isEmpty && (
            <Card title="History">
              <HistoryView />
            </Card>
          )}
        </div>
        <div>
          <ProtectionCard />
          <RunningCard running={stats.data?.backups.running ?? 0} />
          {seesTasks && !isEmpty && <UpcomingCard />}
        </div>
        <div>
          {seesNodes && <GridCard />}
          <CapacityCard stats={stats.data} />
        </div>
      </div>
    </Page>
  )
}
