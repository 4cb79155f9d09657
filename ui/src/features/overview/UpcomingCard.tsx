import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { count, duration, timeOfDay } from '../../text/format'

const shownAtFirst = 3

/** The tasks that start in the next 24 hours, in their order. */
export function UpcomingCard() {
  const [all, setAll] = useState(false)
  const { data, error, refetch } = useQuery({
    queryKey: keys.top('upcoming', {}),
    queryFn: () => unwrap(api.GET('/v1/upcoming')),
    refetchInterval: 60_000,
  })
  const items = data?.items ?? []

  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Next 24 hours</h2>
        {items.length > shownAtFirst && !all && (
          <button type="button" className="link-button" onClick={() => setAll(true)}>
            Show all {count(items.length)}
          </button>
        )}
      </div>
      {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
      {data && items.length === 0 && <p className="cell-muted">No schedule starts a task.</p>}
      <ul className="runs">
        {items.slice(0, all ? undefined : shownAtFirst).map(({ id, at, task, origin, runs, usual_seconds: usual }) => (
          <li key={id} className="run-head">
            <time dateTime={at}>{timeOfDay(at).slice(0, 5)}</time>
            <Link to="/tasks" search={{ task: origin ? id : task }}>
              {origin ? `${origin}/${task}` : task}
            </Link>
            <span className="run-node">{runs > 1 && `${count(runs)} times`}</span>
            <span className="run-left">{usual === null ? '' : `usually ${duration(usual * 1000)}`}</span>
          </li>
        ))}
      </ul>
    </section>
  )
}
