import type { Job } from '../../api/types'
import { actor } from '../../components/access/EventList'
import type { Column } from '../../components/list/column'
import { Ago } from '../../components/page/Ago'
import { JobBadge } from '../../components/runs/JobView'
import { describePaths, destinationText, kindText, outcome } from '../../components/runs/jobs'
import { fraction, isActive, progressText } from '../../components/runs/run'
import { Progress } from '../../components/status/Meter'

/** The progress of a running job, or the result of a completed one. */
function Result({ job }: { job: Job }) {
  if (job.status === 'running') {
    return (
      <span className="cell-progress">
        <Progress label={`Progress of ${kindText(job)} ${job.id}`} value={fraction(job.progress)} />
        {progressText(job.progress) || 'Starting'}
      </span>
    )
  }
  if (isActive(job.status)) return <span className="cell-muted">waiting</span>
  return <span className={job.error ? 'cell-error' : undefined}>{outcome(job)}</span>
}

const client: Column<Job> = {
  id: 'client',
  title: 'Client',
  width: 'minmax(90px, 0.8fr)',
  cell: (job) => <b>{job.client || job.repository}</b>,
}
const status: Column<Job> = {
  id: 'status',
  title: 'Status',
  width: '116px',
  sort: 'status',
  cell: (job) => <JobBadge job={job} />,
}
const result: Column<Job> = {
  id: 'result',
  title: 'Result',
  essential: true,
  width: 'minmax(220px, 2fr)',
  cell: (job) => <Result job={job} />,
}
const trailingColumns: Column<Job>[] = [
  {
    id: 'node',
    title: 'Node',
    width: 'minmax(90px, 0.8fr)',
    sort: 'node',
    cell: (job) => job.node || job.wanted_node || <span className="cell-muted">any</span>,
  },
  {
    id: 'by',
    title: 'Requested by',
    width: 'minmax(90px, 0.7fr)',
    cell: (job) => <span className="cell-muted">{actor(job.by)}</span>,
  },
  {
    id: 'created',
    title: 'Requested',
    essential: true,
    width: '92px',
    sort: 'created_at',
    cell: (job) => (
      <span className="cell-muted cell-number">
        <Ago at={job.created_at} />
      </span>
    ),
  },
]

/** The columns of a list of restores. */
export const restoreColumns: Column<Job>[] = [
  client,
  status,
  {
    id: 'what',
    title: 'Files',
    width: 'minmax(130px, 1.2fr)',
    cell: (job) => <span className="cell-mono">{describePaths(job)}</span>,
  },
  {
    id: 'to',
    title: 'Destination',
    width: 'minmax(120px, 1fr)',
    cell: (job) => (job.dry_run ? 'none (dry run)' : <span className="cell-mono">{destinationText(job)}</span>),
  },
  result,
  ...trailingColumns,
]

/** The columns of a list of drills or verifications. */
export const checkColumns: Column<Job>[] = [client, status, result, ...trailingColumns]

/** Card layout for narrow screens. */
export function JobCard({ job }: { job: Job }) {
  return (
    <>
      <span className="card-name">
        {job.kind === 'restore' ? `${job.client}: ${describePaths(job)}` : job.client || job.repository}
      </span>
      <span>
        <JobBadge job={job} />
      </span>
      <span className="card-note">{isActive(job.status) ? progressText(job.progress) || 'waiting' : outcome(job)}</span>
      <span className="card-side">
        <Ago at={job.created_at} />
      </span>
    </>
  )
}
