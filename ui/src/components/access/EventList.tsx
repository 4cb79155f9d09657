import type { Event } from '../../api/types'
import { exactTime, timeOfDay } from '../../text/format'
import { eventName } from './actionNames'

/**
 * Returns the readable name of an actor: "ada" for "user:ada". Actors other than users and nodes are
 * shown as the cluster.
 */
export function actor(by: string): string {
  const [kind = '', name = ''] = by.split(':')
  if (kind === 'system' && name.startsWith('reset-password@')) return name.replace('reset-password@', 'root on ')
  if (kind === 'plan' || kind === 'system') return 'cluster'
  return kind === 'user' ? name : [kind, name].filter(Boolean).join(' ')
}

/** Describes how an action ended, unless its name already does, as in "Login refused". */
function outcomeText({ action, result, detail }: Event): string {
  if (result === 'ok' || action === 'login.refuse') return detail && `: ${detail}`
  return `, refused: ${detail || result}`
}

/** Audit events, newest first. */
export function EventList({ events, loading }: { events: Event[]; loading: boolean }) {
  if (!loading && events.length === 0) return <p className="cell-muted">No events yet.</p>
  return (
    <ul className="events" aria-live="off">
      {events.map((event) => (
        <li key={event.id}>
          <time dateTime={event.created_at} title={exactTime(event.created_at)}>
            {timeOfDay(event.created_at)}
          </time>
          <span className={`live-dot tone-${event.result !== 'ok' ? 'red' : 'blue'}`} aria-hidden="true" />
          <span>
            {eventName(event)}
            {actor(event.actor) !== 'cluster' && ` by ${actor(event.actor)}`}
            {outcomeText(event)}
          </span>
        </li>
      ))}
    </ul>
  )
}
