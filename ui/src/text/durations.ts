import { plural } from './format'

const hour = 3_600_000

const apiUnits: Record<string, number> = {
  d: 24 * hour,
  h: hour,
  m: 60_000,
  s: 1000,
  ms: 1,
  us: 1e-3,
  µs: 1e-3,
  ns: 1e-6,
}

/** Parses a duration of the API, such as "1h2m3.5s", to ms. Returns undefined if it is invalid. */
export function parseDuration(text: string | undefined): number | undefined {
  if (!text) return undefined

  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(d|h|ms|m|s|us|µs|ns)/g)]
  if (parts.map(([part]) => part).join('') !== text) return undefined

  return parts.reduce((sum, [, amount, unit]) => sum + Number(amount) * apiUnits[unit!]!, 0)
}

const units = [
  { name: 'day', ms: 24 * hour },
  { name: 'hour', ms: hour },
  { name: 'minute', ms: 60_000 },
  { name: 'second', ms: 1000 },
]

/** Splits a duration into days, hours, minutes and seconds, without the units that it doesn't need. */
function split(ms: number): { amount: number; name: string }[] {
  const parts = []
  let rest = ms
  for (const { name, ms: length } of units) {
    const amount = name === 'second' ? rest / length : Math.floor(rest / length)
    rest -= amount * length
    if (amount > 0) parts.push({ amount, name })
  }
  return parts
}

/** Returns a duration of the API in words: "1 hour 30 minutes" for "1h30m0s". Other texts are returned unchanged. */
export function durationText(text: string): string {
  const ms = parseDuration(text)
  if (ms === undefined) return text

  return (
    split(ms)
      .map(({ amount, name }) => plural(amount, name))
      .join(' ') || '0 seconds'
  )
}

/** Shortens a duration of the API for a form: "7d" for "168h0m0s". */
export function shortDuration(text: string): string {
  const ms = parseDuration(text)
  if (ms === undefined) return text

  return (
    split(ms)
      .map(({ amount, name }) => `${amount}${name[0]}`)
      .join('') || '0'
  )
}

/**
 * Converts what was typed into a form to a duration of the API: "7d" for "7 days".
 * Other spaces stay, so that "1 5m" doesn't become 15 minutes.
 */
export function apiDuration(typed: string): string {
  return typed
    .replace(/(day|hour|minute|min|second|sec)s?/gi, (word) => word[0]!.toLowerCase())
    .replace(/(?<!\d)\s+|\s+(?![\s\d.])/g, '')
}
