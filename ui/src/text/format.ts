const integer = new Intl.NumberFormat('en-US')

/** Formats a number with separators: "8,999". */
export function count(n: number): string {
  return integer.format(n)
}

/** Formats a number for narrow places: "1.02 M". */
export function shortCount(n: number): string {
  if (n < 100_000) return count(n)
  if (n < 999_500) return `${Math.round(n / 1000)} k`
  return `${(n / 1e6).toFixed(2)} M`
}

/** Returns the plural of a noun. */
export function pluralOf(noun: string): string {
  return /[^aeiou]y$/.test(noun) ? `${noun.slice(0, -1)}ies` : `${noun}s`
}

/** Formats a number with its noun: "1 node", "2 nodes". */
export function plural(n: number, noun: string): string {
  return `${count(n)} ${n === 1 ? noun : pluralOf(noun)}`
}

export const mebibyte = 1024 ** 2
export const gibibyte = 1024 ** 3

const units = ['KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB']
const threeDigits = new Intl.NumberFormat('en-US', {
  minimumSignificantDigits: 3,
  maximumSignificantDigits: 3,
  roundingMode: 'halfEven',
})

/** Formats a size as the command line does, with a binary unit and three digits: "119 MiB". */
export function bytes(n: number | undefined | null): string {
  if (n === undefined || n === null) return '–'
  if (n < 1024) return `${Math.round(n)} B`

  let unit = 0
  let value = n / 1024
  while (value >= 999.5 && unit < units.length - 1) {
    value /= 1024
    unit++
  }
  return `${value < 1 ? value.toFixed(2) : threeDigits.format(value)} ${units[unit]}`
}

/** Converts a limit in bytes to the text of a field in the given unit. No limit is an empty text. */
export function limitText(limit: number, unit: number): string {
  return limit > 0 ? String(Number((limit / unit).toPrecision(6))) : ''
}

/** Converts the text of a field in the given unit to a limit in bytes. An empty text is 0, which means no limit. */
export function limitOf(text: string, unit: number): number {
  return Math.ceil(Number(text) * unit)
}

/** Returns a message if the text of a field is not a limit. */
export function limitProblem(text: string): string | undefined {
  return /^\s*(\d+\.?\d*|\.\d+)?\s*$/.test(text) ? undefined : 'Enter a number such as 2.5, or nothing for no limit'
}

/** Formats a time span with one unit: "2 h", "31 min". Days begin at two, since "1 d" would hide up to 23 hours. */
export function span(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000))
  if (seconds < 60) return `${seconds} s`
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`
  if (seconds < 48 * 3600) return `${Math.floor(seconds / 3600)} h`
  return `${Math.floor(seconds / 86_400)} d`
}

/** Formats a duration with two units: "1 h 04 min", "2 min 07 s". */
export function duration(ms: number): string {
  const s = Math.max(0, Math.round(ms / 1000))
  const two = (n: number) => String(n).padStart(2, '0')
  if (s < 60) return `${s} s`
  if (s < 3600) return `${Math.floor(s / 60)} min ${two(s % 60)} s`
  if (s < 86_400) return `${Math.floor(s / 3600)} h ${two(Math.floor((s % 3600) / 60))} min`
  return `${Math.floor(s / 86_400)} d ${Math.floor((s % 86_400) / 3600)} h`
}

/** How far in ms the clock of a manager may be ahead before its times count as the future. */
const clockTolerance = 1500

/** Formats a time relative to now: "2 h ago", "in 3 d". */
export function relativeTime(at: string | null | undefined, now: number): string {
  const ms = at ? Date.parse(at) : Number.NaN
  if (Number.isNaN(ms)) return '–'

  return ms > now + clockTolerance ? `in ${span(ms - now)}` : `${span(now - ms)} ago`
}

const timestampFormat = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' })
const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' })

/** Formats a date and time in the user's time zone: "23 Nov 2026, 00:37:44". */
export function dateTime(at: string | null | undefined): string {
  const ms = at ? Date.parse(at) : Number.NaN
  return Number.isNaN(ms) ? '–' : timestampFormat.format(ms)
}

const minuteStamp = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' })

/** Formats a date and time without seconds: "23 Nov 2026, 00:37". */
export function dateAndMinute(ms: number): string {
  return minuteStamp.format(ms)
}

/** The reader's time zone, which all times are in: "Europe/Berlin". */
export const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone || 'UTC'

/** Returns the name of a time zone as people write it: "America/New York". */
export function zoneName(name: string): string {
  return name.replaceAll('_', ' ')
}

const offset = new Intl.DateTimeFormat('en-GB', { timeZoneName: 'shortOffset' })

/** Formats a date and time with the offset of its zone: "23 Nov 2026, 00:37:44 (GMT+1)". */
export function exactTime(at: string | null | undefined): string {
  const ms = at ? Date.parse(at) : Number.NaN
  if (Number.isNaN(ms)) return '–'
  const zoneName = offset.formatToParts(ms).find(({ type }) => type === 'timeZoneName')!.value
  return `${timestampFormat.format(ms)} (${zoneName})`
}

/** Formats the time of day: "00:37:44". */
export function timeOfDay(at: string | number): string {
  return clock.format(typeof at === 'number' ? at : Date.parse(at))
}

/** Formats a share: "62 %". It is 100 % only when complete, and 0 % only when empty. */
export function percent(part: number, whole: number): string {
  if (whole <= 0) return '–'
  const exact = (part / whole) * 100
  if (exact > 0 && exact < 1) return '< 1 %'
  return `${part < whole ? Math.min(99, Math.floor(exact)) : 100} %`
}

/** Capitalises the first letter. Empty texts become a dash. */
export function capitalise(word: string): string {
  return word === '' ? '–' : word[0]!.toUpperCase() + word.slice(1)
}
