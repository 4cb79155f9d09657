import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { fraction, progressText, titleOf } from '../../components/runs/run'
import { Progress } from '../../components/status/Meter'
import { count } from '../../text/format'

const query = { status: ['running'], sort: '-created_at', limit: 5 }

/** The running backups with their progress. */
export function RunningCard({ running }: { running: number }) {
  const items = useQuery({
    queryKey: keys.top('backups', query),
    queryFn: () => unwrap(api.GET('/v1/backups', { params: { query } })),
  }).data?.items.filter((backup) => backup.status === 'running')
  if (!items?.length) return null

  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Running backups</h2>
        {running > items.length && (
          <span>
            {items.length} of {count(running)}
          </span>
        )}
      </div>
      <ul className="runs">
        {items.map((backup) => (
          <li key={backup.id}>
            <span className="run-head">
              <Link to="/backups/$id" params={{ id: backup.id }}>
                {titleOf(backup)}
              </Link>
              <span className="run-node">{backup.node}</span>
              <span className="run-left">{progressText(backup.progress)}</span>
            </span>
            <Progress label={`Progress of ${titleOf(backup)}`} value={fraction(backup.progress)} />
          </li>
        ))}
      </ul>
    </section>
  )
}
