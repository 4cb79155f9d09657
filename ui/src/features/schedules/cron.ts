import type { Rule } from '../../api/types'
import { weekdays } from '../../text/days'

const weekdaysByNumber = ['sun', ...weekdays] // 0 and 7 are both Sunday

/** Parses days such as "1-5", "sat" or "mon,wed". Returns undefined if they are written in another way. */
function daysOf(text: string): string[] | undefined {
  const week: readonly string[] = weekdays
  const found = new Set<string>()
  for (const part of text.toLowerCase().split(',')) {
    const [first, last = first, ...more] = part
      .split('-')
      .map((day) => week.indexOf(weekdaysByNumber[Number(day)] ?? day))
    if (first === undefined || last === undefined || first < 0 || last < first || more.length > 0) return undefined
    for (const day of week.slice(first, last + 1)) found.add(day)
  }
  return week.filter((day) => found.has(day))
}

/** Returns the rule for which a cron expression stands, or undefined if it is not as simple as "30 2 * * 1-5". */
export function ruleOfCron(cron: string): Rule | undefined {
  const [, minute = '', hour = '', day = '', on = ''] =
    /^(\d{1,2}) (\d{1,2}) (\d{1,2}|\*) \* (\S+)$/.exec(cron.trim()) ?? []
  if (minute === '' || (day !== '*' && on !== '*')) return undefined
  const at = [`${hour.padStart(2, '0')}:${minute.padStart(2, '0')}`]
  if (day !== '*') return { at, day: Number(day) }
  const days = on === '*' ? [] : daysOf(on)
  return days && { at, ...(days.length > 0 && { weekdays: days }) }
}

/** Returns the minute of an expression that runs once in every hour. */
export function minuteOfCron(cron: string): string | undefined {
  return /^(\d{1,2}) \* \* \* \*$/.exec(cron.trim())?.[1]
}
