import { useMediaQuery } from '@mantine/hooks'
import { useNavigate } from '@tanstack/react-router'
import { asProblem } from '../../api/problem'
import { useCluster, useDisabledReason, useStats } from '../../api/session'
import { IconPlus } from '../../components/icons'
import { Action } from '../../components/page/Action'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { noTaskSelected } from '../../components/page/search'
import { count, plural } from '../../text/format'
import { AttentionCard, useAttention, useSilencedCount } from './AttentionCard'
import { CapacityCard } from './CapacityCard'
import { ProtectionCard } from './ProtectionCard'
import { ResultsCard } from './ResultsCard'
import { RunningCard } from './RunningCard'
import { Tiles } from './Tiles'
import { TopologyCard } from './TopologyCard'
import './overview.css'

/** The overview of the whole grid. */
export function OverviewPage() {
  const stats = useStats()
  const cluster = useCluster()
  const attention = useAttention()
  const silenced = useSilencedCount()
  const navigate = useNavigate()
  // The breakpoint must match overview.css.
  const singleColumn = useMediaQuery('(max-width: 1250px)', undefined, { getInitialValueInEffect: false })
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
        {singleColumn && <AttentionCard items={attention} />}
        <ProtectionCard />
        {!singleColumn && <AttentionCard items={attention} />}
      </div>
      <Tiles stats={stats.data} cluster={cluster.data} />
      <div className="overview">
        <div className="overview-main">
          <TopologyCard stats={stats.data} cluster={cluster.data} />
          <ResultsCard stats={stats.data} />
        </div>
        <div className="overview-side">
          <RunningCard running={stats.data?.backups.running ?? 0} />
          <CapacityCard stats={stats.data} />
        </div>
      </div>
    </Page>
  )
}

function problemsText(problems: number, silenced: number): string {
  if (problems === 0) return silenced > 0 ? `${plural(silenced, 'silenced alert')}.` : 'No problems.'
  return problems === 1 ? '1 problem needs attention.' : `${count(problems)} problems need attention.`
}
