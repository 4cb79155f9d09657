import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Repository } from '../../api/types'
import { Ago } from '../../components/page/Ago'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { JobBadge } from '../../components/runs/JobView'
import { kindText, outcome } from '../../components/runs/jobs'
import { isActive, progressText } from '../../components/runs/run'

/** The latest jobs of a repository. */
export function Work({ repository }: { repository: Repository }) {
  const query = { repository: [repository.id], sort: '-created_at', limit: 6 }
  const { data, error, refetch } = useQuery({
    queryKey: keys.top('jobs', query),
    queryFn: () => unwrap(api.GET('/v1/jobs', { params: { query } })),
    // The event stream does not report copies and scrubs.
    refetchInterval: ({ state }) => (state.data?.items.some((job) => isActive(job.status)) ? 1500 : 15_000),
  })
  if (error) return <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />
  if (data?.items.length === 0) return <p className="cell-muted">No jobs yet.</p>
  return (
    <ul className="rows">
      {data?.items.map((job) => (
        <li key={job.id}>
          <b>{kindText(job)}</b>
          <JobBadge job={job} />
          <span className="cell-muted">
            {isActive(job.status) ? progressText(job.progress) || 'waiting' : outcome(job)},{' '}
            <Ago at={job.finished_at ?? job.created_at} />
          </span>
        </li>
      ))}
    </ul>
  )
}
