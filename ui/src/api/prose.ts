import { durationText } from '../text/durations'
import { dateAndMinute } from '../text/format'

/** The fields in which the API has sentences for people. Forms never send them back. */
const proseFields = new Set([
  'anomaly',
  'cause',
  'copy_error',
  'detail',
  'drill_error',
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

const utcTime = asWords(/\d{4}-\d\d-\d\d(?: \d\d:\d\d(?::\d\d)? UTC|T[\d:.]+Z)/)
const goDuration = asWords(/(?:\d+h)?\d+m\d+(?:\.\d+)?s/)

function localTime(utc: string): string {
  const ms = Date.parse(utc.replace(' UTC', 'Z').replace(' ', 'T'))

  return Number.isNaN(ms) ? utc : dateAndMinute(ms)
}

/** Converts the times in a sentence of the API from UTC to the reader's time zone, and writes durations in words. */
export function localText(text: string): string {
  return text.replace(utcTime, localTime).replace(goDuration, durationText)
}

/** Applies localText to all sentences in a response or an event, in place, so that no page can forget it. */
export function localise(data: unknown) {
  if (typeof data !== 'object' || data === null) return

  const fields = data as Record<string, unknown>
  for (const [name, value] of Object.entries(fields)) {
    if (name === 'labels') continue // users choose their names, and forms send them back

    if (typeof value !== 'string') localise(value)
    else if (proseFields.has(name)) fields[name] = localText(value)
  }
}
