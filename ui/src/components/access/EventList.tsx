import type { Event } from '../../api/types'
import { exactTime, timeOfDay } from '../../text/format'
import { actionName } from './actionNames'

/**
 * Returns the readable name of an actor: "ada" for "user:ada". Whatever people and nodes don't do, the
 * cluster does.
 */
export function actor(by: string): string {
  const [kind = '', name = ''] = by.split(':')
  if (kind === 'system' && name.startsWith('reset-password@')) return name.replace('reset-password@', 'root on ')
  if (kind === 'plan' || kind === 'system') return 'cluster'
  return kind === 'user' ? name : [kind, name].filter(Boolean).join(' ')
}

/** Says how an action ended. The name of the action "Login refused" says it already. */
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
            {actionName(event.action)}
            {actor(event.actor) !== 'cluster' && ` by ${actor(event.actor)}`}
            {outcomeText(event)}
          </span>
        </li>
      ))}
    </ul>
  )
}
