import type { Rule, Schedule, ScheduleInput } from '../../api/types'
import { dayName, weekdays } from '../../text/days'
import { apiDuration, shortDuration } from '../../text/durations'
import { changedFields } from '../../text/lines'
import { minuteOfCron, ruleOfCron } from './cron'

/** The form fields of one calendar rule. */
export interface RuleDraft {
  /** Times of day, separated by commas or spaces. */
  at: string
  on: 'every' | 'weekdays' | 'month'
  weekdays: string[]
  /** Which occurrence of the weekdays in a month; "" for all. */
  nth: string
  /** Day of the month. */
  day: string
}

/** The form fields of a schedule. */
export interface Draft {
  name: string
  kind: 'cron' | 'calendar'
  cron: string
  rules: RuleDraft[]
  zone: string
  window: string
  jitter: string
  missed: string
}

export const newRule: RuleDraft = { at: '02:30', on: 'every', weekdays: ['sat'], nth: '', day: '1' }

export const emptyDraft: Draft = {
  name: '',
  kind: 'calendar',
  cron: '30 2 * * *',
  rules: [newRule],
  zone: '',
  window: '',
  jitter: '',
  missed: 'run_once',
}

function ruleDraft(rule: Rule): RuleDraft {
  const on = rule.day ? 'month' : (rule.weekdays ?? []).length > 0 ? 'weekdays' : 'every'
  return {
    at: rule.at.join(', '),
    on,
    weekdays: rule.weekdays ?? newRule.weekdays,
    nth: rule.nth ? String(rule.nth) : '',
    day: rule.day ? String(rule.day) : newRule.day,
  }
}

/** Converts a schedule to form fields. */
export function draftOf(schedule: Schedule): Draft {
  const { name, cron, calendar, zone, window, jitter, missed } = schedule
  return {
    name,
    kind: calendar.length > 0 ? 'calendar' : 'cron',
    cron: cron || emptyDraft.cron,
    rules: calendar.length > 0 ? calendar.map(ruleDraft) : [newRule],
    zone,
    window: shortDuration(window),
    jitter: shortDuration(jitter),
    missed,
  }
}

/** The API would take a rule without a weekday for a daily one. */
export function ruleProblem({ on, weekdays }: RuleDraft): string | undefined {
  return on === 'weekdays' && weekdays.length === 0 ? 'Choose at least one weekday' : undefined
}

function ruleOf(draft: RuleDraft): Rule {
  const at = draft.at.split(/[\s,]+/).filter(Boolean)
  if (draft.on === 'month') return { at, day: Number(draft.day) }
  if (draft.on === 'weekdays') return { at, weekdays: draft.weekdays, ...(draft.nth && { nth: Number(draft.nth) }) }
  return { at }
}

/** Converts the form fields to a request. */
export function inputOf(draft: Draft): ScheduleInput {
  const { name, zone, window, jitter, missed } = draft
  const when = draft.kind === 'cron' ? { cron: draft.cron.trim() } : { calendar: draft.rules.map(ruleOf) }
  return {
    name: name.trim(),
    ...when,
    zone: zone.trim(),
    window: apiDuration(window),
    jitter: apiDuration(jitter),
    missed,
  }
}

/** Returns the changed fields for an update request. */
export function changeOf(before: Draft, after: Draft): Partial<ScheduleInput> {
  const change = changedFields(inputOf(before), inputOf(after))
  // The server clears cron when a calendar is set, and the other way round.
  for (const key of Object.keys(change) as (keyof ScheduleInput)[]) if (change[key] === undefined) delete change[key]
  return change
}

const ordinals: Record<string, string> = { '1': '1st', '2': '2nd', '3': '3rd', '4': '4th', '5': '5th', '-1': 'last' }

/** Formats weekdays: "Mon–Fri" if they are consecutive, otherwise "Mon, Wed". */
function daysText(days: string[]): string {
  const week: readonly string[] = weekdays
  const first = week.indexOf(days[0] ?? '')
  const inARow = days.length > 2 && days.every((day, i) => day === week[first + i])
  return (inARow ? [days[0], days.at(-1)] : days).map((day) => dayName(day ?? '')).join(inARow ? '–' : ', ')
}

function ruleText(rule: Rule): string {
  const at = rule.at.join(' and ')
  if (rule.day) return `${rule.day === -1 ? 'last day' : `day ${rule.day}`} of the month at ${at}`
  const days = daysText(rule.weekdays ?? [])
  if (days === '') return `daily at ${at}`
  return `${rule.nth ? `${ordinals[String(rule.nth)] ?? rule.nth} ` : ''}${days} at ${at}`
}

/** Describes the calendar rules of a form. */
export function rulesText(rules: RuleDraft[]): string {
  return rules.map((rule) => ruleText(ruleOf(rule))).join('; ')
}

/** Describes when a schedule runs. Complicated cron expressions are returned as they are. */
export function whenText({ cron, calendar }: Pick<Schedule, 'cron' | 'calendar'>): string {
  if (calendar.length > 0) return calendar.map(ruleText).join('; ')
  const minute = minuteOfCron(cron)
  if (minute !== undefined) return `hourly at minute ${minute}`
  const rule = ruleOfCron(cron)
  return rule ? ruleText(rule) : cron
}
