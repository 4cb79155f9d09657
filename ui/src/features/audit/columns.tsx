import type { Event } from '../../api/types'
import { eventName } from '../../components/access/actionNames'
import { actor } from '../../components/access/EventList'
import type { Column } from '../../components/list/column'
import { StateBadge } from '../../components/status/StateBadge'
import { resultStates, type StateLook } from '../../components/status/states'
import { capitalise, dateTime } from '../../text/format'

export function ResultBadge({ event }: { event: Event }) {
  return <StateBadge look={resultLook(event)} />
}

/** Returns the appearance of a result. */
export function resultLook({ result }: Pick<Event, 'result'>): StateLook {
  return result === 'ok' ? resultStates.ok : { ...resultStates.refused, word: resultWord(result) }
}

/** Returns the readable name of a result: "Not found" for "not_found". Only logins are unauthorized. */
export function resultWord(result: string): string {
  if (result === 'ok') return resultStates.ok.word
  return result === 'unauthorized' ? resultStates.refused.word : capitalise(result.replaceAll('_', ' '))
}

/** Returns the name of an event's object, or its id or type. */
export function objectText({ object }: Pick<Event, 'object'>): string {
  return object.name || object.id || object.kind || '–'
}

/** The columns of the audit trail. */
export const auditColumns: Column<Event>[] = [
  {
    id: 'at',
    title: 'Time',
    width: '164px',
    sort: 'created_at',
    cell: (event) => <span className="cell-number">{dateTime(event.created_at)}</span>,
  },
  { id: 'by', title: 'Actor', width: 'minmax(120px, 1fr)', sort: 'by', cell: (event) => actor(event.actor) },
  {
    id: 'action',
    title: 'Action',
    essential: true,
    width: 'minmax(170px, 1.2fr)',
    sort: 'action',
    cell: (event) => <b>{eventName(event)}</b>,
  },
  { id: 'object', title: 'Object', width: 'minmax(150px, 1.3fr)', cell: (event) => objectText(event) },
  { id: 'result', title: 'Result', essential: true, width: '124px', cell: (event) => <ResultBadge event={event} /> },
  {
    id: 'detail',
    title: 'Details',
    width: 'minmax(160px, 2fr)',
    cell: (event) => (
      <span className="cell-muted" title={event.detail}>
        {event.detail || '–'}
      </span>
    ),
  },
]

/** Card layout for narrow screens. */
export function EventCard({ event }: { event: Event }) {
  return (
    <>
      <span className="card-name">
        {eventName(event)}: {objectText(event)}
      </span>
      <span>
        <ResultBadge event={event} />
      </span>
      <span className="card-note">
        {actor(event.actor)}
        {event.detail && `, ${event.detail}`}
      </span>
      <span className="card-side">{dateTime(event.created_at)}</span>
    </>
  )
}
