import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import { plural } from '../../text/format'
import './history.css'

const results = ['failed', 'suspicious', 'missed', 'incomplete', 'good']

interface Day {
  day: string
  result?: string
}

/** A bar for each day, with its worst result. The bars differ in their shape too, for those who see no colours. */
export function DayStrip({ days }: { days: Day[] }) {
  const counts = results.flatMap((result) => {
    const n = days.filter((day) => day.result === result).length
    return n > 0 ? [`${plural(n, 'day')} ${result}`] : []
  })

  return (
    <span className="days" role="img" aria-label={counts.join(', ') || 'No backups'}>
      {days.map(({ day, result = 'none' }) => (
        <i key={day} className={`day is-${result}`} title={`${day}: ${result === 'none' ? 'no backup' : result}`} />
      ))}
    </span>
  )
}

export function DayLegend() {
  return (
    <p className="day-legend cell-muted">
      {[...results, 'none'].map((result) => (
        <span key={result}>
          <i className={`day is-${result}`} /> {result === 'none' ? 'no backup' : result}
        </span>
      ))}
    </p>
  )
}

/** The last 30 days of a client. */
export function ClientDays({ id }: { id: string }) {
  return <RecentDays of={{ client: [id] }} />
}

/** The last 30 days of some clients, or of a SEP sesam server. */
export function RecentDays({ of }: { of: { client?: string[]; origin?: string[] } }) {
  const query = { ...of, days: 30 }
  const days = useQuery({
    queryKey: keys.top('history', query),
    queryFn: () => unwrap(api.GET('/v1/history', { params: { query } })),
    enabled: useRight('backups:read'),
    refetchInterval: 60_000,
  }).data?.days

  return days ? <DayStrip days={days} /> : null
}
