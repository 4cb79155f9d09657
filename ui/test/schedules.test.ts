// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import type { Schedule } from '../src/api/types'
import { runTimes, slotTime } from '../src/components/runs/NextRuns'
import { shownState } from '../src/features/schedules/columns'
import { changeOf, draftOf, emptyDraft, inputOf, newRule, whenText } from '../src/features/schedules/draft'

const calendar = [
  { at: ['02:30', '14:00'], weekdays: ['sat'], nth: -1 },
  { at: ['03:00'], day: -1 },
]
const schedule = {
  name: 'nightly',
  cron: '30 2 * * *',
  calendar: [],
  zone: 'UTC',
  window: '',
  jitter: '',
  missed: 'run_once',
} as unknown as Schedule

describe('schedule form', () => {
  it('sends no changes if nothing was edited', () => {
    expect(changeOf(draftOf(schedule), draftOf(schedule))).toEqual({})
    const other = { ...schedule, cron: '', calendar } as Schedule
    expect(changeOf(draftOf(other), draftOf(other))).toEqual({})
    expect(inputOf(draftOf(other)).calendar).toEqual(calendar)
  })

  it('replaces a cron expression by a calendar', () => {
    const before = draftOf(schedule)
    expect(changeOf(before, { ...before, kind: 'calendar', rules: [{ ...newRule, at: '01:00 05:00' }] })).toEqual({
      calendar: [{ at: ['01:00', '05:00'] }],
    })
  })

  it('sends only the fields that apply to a rule', () => {
    const rules = [
      { ...newRule, on: 'month' as const, day: '31', weekdays: ['mon'] },
      { ...newRule, on: 'weekdays' as const, weekdays: ['mon', 'fri'] },
    ]
    expect(inputOf({ ...emptyDraft, rules }).calendar).toEqual([
      { at: ['02:30'], day: 31 },
      { at: ['02:30'], weekdays: ['mon', 'fri'] },
    ])
  })

  it('describes the calendar', () => {
    expect(whenText({ cron: '', calendar })).toBe('last Sat at 02:30 and 14:00; last day of the month at 03:00')
    expect(whenText({ cron: '', calendar: [{ at: ['01:00'] }] })).toBe('daily at 01:00')
    expect(whenText({ cron: '', calendar: [{ at: ['22:00'], weekdays: ['mon', 'tue', 'wed', 'thu', 'fri'] }] })).toBe(
      'Mon–Fri at 22:00',
    )
    expect(whenText({ cron: '', calendar: [{ at: ['22:00'], weekdays: ['mon', 'wed', 'fri'] }] })).toBe(
      'Mon, Wed, Fri at 22:00',
    )
    expect(whenText({ cron: '', calendar: [{ at: ['22:00'], weekdays: ['sat', 'sun'] }] })).toBe('Sat, Sun at 22:00')
  })

  it.each([
    ['30 2 * * *', 'daily at 02:30'],
    ['5 * * * *', 'hourly at minute 5'],
    ['0 22 * * 1-5', 'Mon–Fri at 22:00'],
    ['0 4 * * 0', 'Sun at 04:00'],
    ['0 4 * * sat,7,MON', 'Mon, Sat, Sun at 04:00'],
    ['0 20 28 * *', 'day 28 of the month at 20:00'],
    ['0 3 1 * mon', '0 3 1 * mon'],
    ['0 3 * * 1-x', '0 3 * * 1-x'],
    ['0 3 * * 5-1', '0 3 * * 5-1'],
    ['*/15 8-17 * * *', '*/15 8-17 * * *'],
  ])('describes the cron expression %s', (cron, says) => expect(whenText({ cron, calendar: [] })).toBe(says))

  it('shows a disabled schedule as disabled even if it is paused', () => {
    expect(shownState({ enabled: true, paused: true })).toBe('paused')
    expect(shownState({ enabled: false, paused: true })).toBe('disabled')
  })
})

describe('next runs', () => {
  it('are shown in the time zone of the schedule', () => {
    expect(slotTime('2026-11-28T02:30:00+01:00')).toBe('Sat 28 Nov, 02:30')
    expect(slotTime('soon')).toBe('soon')
  })

  it('are shown to the reader in both zones if the clocks differ', () => {
    const at = new Date(2026, 10, 28, 2, 30).toISOString()
    expect(runTimes({ at, local: '2026-11-28T02:30:00+01:00' })).toEqual({ mine: 'Sat 28 Nov, 02:30' })
    expect(runTimes({ at, local: '2026-11-27T20:30:00-05:00' })).toEqual({
      mine: 'Sat 28 Nov, 02:30',
      theirs: 'Fri 27 Nov, 20:30',
    })
  })
})
