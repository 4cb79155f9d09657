import { useViewportSize } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useAlerts } from '../../api/session'
import { NextStep, useProtection } from '../../components/alerts/protection'
import { TargetLink } from '../../components/alerts/TargetLink'
import { useNow } from '../../components/hooks'
import { IconAlert, IconCheck, IconError, IconInfo } from '../../components/icons'
import { count, plural, span } from '../../text/format'
import { type AttentionItem, attention, fitting } from './attention'

const failedQuery = { status: ['failed'], sort: '-created_at', limit: 200 }
const day = 86_400_000

/** Returns the current alerts, the clients that need attention, and the backups that failed in the last 24 hours. */
export function useAttention(): AttentionItem[] {
  const alerts = useAlerts().data?.items
  const failed = useQuery({
    queryKey: keys.top('backups', failedQuery),
    queryFn: () => {
      const query = { ...failedQuery, from: [new Date(Date.now() - day).toISOString()] }
      return unwrap(api.GET('/v1/backups', { params: { query } }))
    },
    refetchInterval: 300_000,
  }).data?.items
  const clients = useProtection().data?.items
  return useMemo(() => attention({ alerts, failed, clients }), [alerts, failed, clients])
}

/** Returns the number of alerts that the overview leaves out because they are silenced. */
export function useSilencedCount(): number {
  return useAlerts().data?.items.filter((alert) => alert.silence).length ?? 0
}

/** Says why the overview may lack problems, or returns "" if it has seen the alerts and the clients. */
export function useDoubt(): string {
  const sources = [useAlerts(), useProtection()]
  if (sources.some((source) => source.isError)) return 'Problems are not known: the manager did not answer.'
  if (sources.some((source) => source.isLoading)) return 'Looking for problems…'
  return sources.some((source) => !source.data) ? 'The protection of clients is not known to you.' : ''
}

/** The height in pixels of all that is above and below the list. */
const restOfPage = 565

const icons = { bad: IconError, warn: IconAlert, info: IconInfo }
const tones = { bad: 'red', warn: 'amber', info: 'blue' }
const names = { bad: 'Critical', warn: 'Warning', info: 'Notice' }

/** Lists the most harmful problems. */
export function AttentionCard({ items }: { items: AttentionItem[] }) {
  const silenced = useSilencedCount()
  const doubt = useDoubt()
  const [all, setAll] = useState(false)
  const { height } = useViewportSize()
  const shown = all ? items : fitting(items, height - restOfPage)
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Needs attention</h2>
        {silenced > 0 && <Link to="/alerts">{plural(silenced, 'silenced alert')}</Link>}
        {shown.length < items.length && (
          <button type="button" className="link-button" onClick={() => setAll(true)}>
            Show {count(items.length - shown.length)} more
          </button>
        )}
      </div>
      {doubt && <p className="cell-muted">{doubt}</p>}
      {items.length === 0 && !doubt && (
        <p className="attention-none">
          <IconCheck size={17} aria-hidden="true" /> {silenced > 0 ? 'No other problems.' : 'No problems.'}
        </p>
      )}
      <ul className="attention">
        {shown.map((item) => (
          <Line key={item.key} item={item} />
        ))}
      </ul>
    </section>
  )
}

function Line({ item }: { item: AttentionItem }) {
  const now = useNow()
  const Icon = icons[item.severity]
  return (
    <li className={`tone-${tones[item.severity]}`}>
      <Icon size={17} role="img" aria-label={names[item.severity]} />
      <div>
        <TargetLink to={item.to}>{item.title}</TargetLink>
        <p>{item.note}</p>
      </div>
      {item.client && <NextStep row={item.client} />}
      {item.at && <time dateTime={item.at}>{span(now - Date.parse(item.at))}</time>}
    </li>
  )
}
