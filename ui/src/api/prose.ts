import { durationText } from '../components/durations'
import { dateAndMinute, minuteOfDay, sameDay } from '../components/format'

/** The fields in which the API has sentences for people. Forms never send them back. */
const proseFields = new Set([
  'anomaly',
  'cause',
  'copy_error',
  'detail',
  'error',
  'harm',
  'message',
  'next_step',
  'note',
  'problem',
  'reason',
  'subject',
  'text',
])

/** Matches a pattern only as whole words, and so not within a path, a file name or quotes. */
function asWords(pattern: RegExp): RegExp {
  return new RegExp(`(?<=^|[\\s(])(?:${pattern.source})(?=[.,:;)]*(?:\\s|$))`, 'g')
}

const utcTime = asWords(/(?:(\d{4}-\d\d-\d\d) )?(\d\d:\d\d(?::\d\d)?) UTC|(\d{4}-\d\d-\d\dT[\d:.]+Z)/)
const goDuration = asWords(/(?:\d+h)?\d+m\d+(?:\.\d+)?s/)

/**
 * Converts the times in a sentence of the API from UTC to the reader's time zone, and writes
 * durations in words. The API omits the date of a time that is on the same day in UTC as now.
 */
export function localText(text: string, now: number): string {
  const today = new Date(now).toISOString().slice(0, 10)

  const localTime = (match: string, date?: string, time?: string, timestamp?: string) => {
    const at = Date.parse(timestamp ?? `${date ?? today}T${time}Z`)
    if (Number.isNaN(at)) return match

    return sameDay(at, now) ? minuteOfDay(at) : dateAndMinute(at)
  }

  return text.replace(utcTime, localTime).replace(goDuration, durationText)
}

/** Applies localText to all sentences in a response or an event, in place, so that no page can forget it. */
export function localise(data: unknown, now: number) {
  if (typeof data !== 'object' || data === null) return

  const fields = data as Record<string, unknown>
  for (const [name, value] of Object.entries(fields)) {
    if (name === 'labels') continue // users choose their names, and forms send them back

    if (typeof value !== 'string') localise(value, now)
    else if (proseFields.has(name)) fields[name] = localText(value, now)
  }
}
