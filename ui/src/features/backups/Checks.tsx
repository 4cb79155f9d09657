import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Backup } from '../../api/types'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { notifySuccess } from '../../components/page/notify'
import { JobBadge } from '../../components/runs/JobView'
import { outcome } from '../../components/runs/jobs'
import { isActive, isStored } from '../../components/runs/run'

/** Lists the restore drills and verifications of a backup, and starts new ones. */
export function Checks({ backup }: { backup: Backup }) {
  const cannotRun = useDisabledReason('backups:run')
  const query = { backup: [backup.id], sort: '-created_at', limit: 5 }
  const drills = useQuery({
    queryKey: keys.top('drills', query),
    queryFn: () => unwrap(api.GET('/v1/drills', { params: { query } })),
  })
  const verifications = useQuery({
    queryKey: keys.top('verifications', query),
    queryFn: () => unwrap(api.GET('/v1/verifications', { params: { query } })),
  })
  if (!isStored(backup.status)) return null
  const jobs = [...(drills.data?.items ?? []), ...(verifications.data?.items ?? [])].sort((a, b) =>
    b.created_at.localeCompare(a.created_at),
  )
  const params = { params: { path: { backup: backup.id } } }
  const verify = () =>
    unwrap(api.POST('/v1/backups/{backup}/verify', params)).then(() => notifySuccess('Verification started.'))
  const drill = () =>
    unwrap(api.POST('/v1/backups/{backup}/drill', params)).then(() => notifySuccess('Restore drill started.'))
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Verification</h2>
        <div className="drawer-actions">
          <Action send={verify} disabledReason={cannotRun}>
            Verify
          </Action>
          <Action send={drill} disabledReason={cannotRun}>
            Run restore drill
          </Action>
        </div>
      </div>
      <p className="cell-muted">
        {backup.restore_tested_at ? (
          <>
            Last successful restore drill: <Ago at={backup.restore_tested_at} />
          </>
        ) : (
          'No successful restore drill yet.'
        )}
      </p>
      <ul className="proofs">
        {jobs.map((job) => (
          <li key={job.id}>
            <Link
              to={job.kind === 'drill' ? '/drills' : '/verifications'}
              search={{ job: job.id }}
              className="plain-link"
            >
              {job.kind === 'drill' ? 'Restore drill' : 'Verification'}
            </Link>
            <JobBadge job={job} />
            <span className="cell-muted">{isActive(job.status) ? 'running' : outcome(job)}</span>
            <span className="cell-muted cell-number">
              <Ago at={job.created_at} />
            </span>
          </li>
        ))}
      </ul>
    </section>
  )
}
