/** The days of a week, as the API names them. */
export const weekdays = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const

const dayNames: Record<string, string> = {
  mon: 'Mon',
  tue: 'Tue',
  wed: 'Wed',
  thu: 'Thu',
  fri: 'Fri',
  sat: 'Sat',
  sun: 'Sun',
}

/** Returns the short name of a weekday: "Sat" for "sat". */
export function dayName(day: string): string {
  return dayNames[day] ?? day
}

/** Converts a day in the user's time zone to the time at which it begins or ends. */
export function dayLimit(day: string, end: boolean): string[] {
  if (day === '') return []
  const at = new Date(`${day}T00:00:00`)
  if (end) at.setDate(at.getDate() + 1)
  return [at.toISOString()]
}

/** Returns the query parameters for a range of days. */
export function dayRange(from: string, to: string): { from: string[]; to: string[] } {
  return { from: dayLimit(from, false), to: dayLimit(to, true) }
}
