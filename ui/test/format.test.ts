import { describe, expect, it } from 'vitest'
import { fraction, progressText, runDuration } from '../src/components/runs/run'
import { apiDuration, durationText, parseDuration, shortDuration } from '../src/text/durations'
import {
  bytes,
  capitalise,
  duration,
  gibibyte,
  limitOf,
  limitProblem,
  limitText,
  percent,
  plural,
  relativeTime,
  shortCount,
  span,
} from '../src/text/format'

describe('numbers', () => {
  it.each([
    [0, '0 B'],
    [999, '999 B'],
    [1023, '1023 B'],
    [1024, '1.00 KiB'],
    [1152, '1.12 KiB'], // Go rounds ties to the even digit
    [10_239, '10.0 KiB'],
    [102_300, '99.9 KiB'],
    [102_360, '100 KiB'],
    [1_023_400, '999 KiB'],
    [1_023_500, '0.98 MiB'],
    [125_000_000, '119 MiB'],
    [68.1e15, '60.5 PiB'],
    [undefined, '–'],
  ])('formats %s bytes as %s', (n, text) => expect(bytes(n)).toBe(text))

  it.each([
    [8999, '8,999'],
    [99_999, '99,999'],
    [123_456, '123 k'],
    [999_600, '1.00 M'],
    [1_020_000, '1.02 M'],
  ])('shortens %s to %s', (n, text) => expect(shortCount(n)).toBe(text))

  it.each([
    [0, 10, '0 %'],
    [1, 1000, '< 1 %'],
    [999, 1000, '99 %'],
    [1000, 1000, '100 %'],
    [5, 0, '–'],
  ])('%s of %s is %s', (part, whole, text) => expect(percent(part, whole)).toBe(text))

  it.each([
    ['', 0],
    ['2.5', 2_684_354_560],
    ['0.00000000001', 1], // a tiny limit must not become "no limit"
  ])('the limit “%s” GiB is %s bytes', (text, limit) => expect(limitOf(text, gibibyte)).toBe(limit))

  it.each([
    [0, ''],
    [2_684_354_560, '2.5'],
    [10_000_000_000, '9.31323'],
  ])('a limit of %s bytes is edited as “%s” GiB', (limit, text) => expect(limitText(limit, gibibyte)).toBe(text))

  it.each(['1,5', '1.2.3', '-1', '5 GB', '.'])('“%s” is not a limit', (text) =>
    expect(limitProblem(text)).toMatch(/^Enter a number/),
  )

  it('formats numbers with nouns', () => {
    expect([plural(1, 'node'), plural(0, 'node'), plural(1234, 'node')]).toEqual(['1 node', '0 nodes', '1,234 nodes'])
  })
})

describe('times', () => {
  it.each([
    [4000, '4 s'],
    [59_400, '59 s'],
    [60_000, '1 min'],
    [31 * 60_000, '31 min'],
    [2 * 3_600_000, '2 h'],
    [47 * 3_600_000, '47 h'],
    [72 * 3_600_000, '3 d'],
    [-5, '0 s'],
  ])('formats a span of %s ms as %s', (ms, text) => expect(span(ms)).toBe(text))

  it.each([
    [7000, '7 s'],
    [127_000, '2 min 07 s'],
    [3_840_000, '1 h 04 min'],
    [90_000_000, '1 d 1 h'],
  ])('formats a duration of %s ms as %s', (ms, text) => expect(duration(ms)).toBe(text))

  it('are relative to now', () => {
    const now = Date.parse('2026-11-23T12:00:00Z')
    expect(relativeTime('2026-11-23T11:00:00Z', now)).toBe('1 h ago')
    expect(relativeTime('2026-11-26T12:00:00Z', now)).toBe('in 3 d')
    expect(relativeTime('2026-11-23T12:00:01Z', now)).toBe('0 s ago') // clocks differ a little
    expect(relativeTime(null, now)).toBe('–')
    expect(relativeTime('nonsense', now)).toBe('–')
  })

  it.each([
    ['12s', 12_000],
    ['1h2m3.5s', 3_723_500],
    ['250ms', 250],
    ['1m0s', 60_000],
    ['', undefined],
    ['soon', undefined],
    ['5 s', undefined],
    ['12', undefined],
  ])('parses the duration %s as %s ms', (text, ms) => expect(parseDuration(text)).toBe(ms))

  it.each([
    ['4h0m0s', '4 hours', '4h'],
    ['1h30m0s', '1 hour 30 minutes', '1h30m'],
    ['168h0m0s', '7 days', '7d'],
    ['36h0m0s', '1 day 12 hours', '1d12h'],
    ['1m0.5s', '1 minute 0.5 seconds', '1m0.5s'],
    ['0s', '0 seconds', '0'],
  ])('%s is shown as “%s”, and edited as “%s”', (text, words, short) => {
    expect(durationText(text)).toBe(words)
    expect(shortDuration(text)).toBe(short)
    expect(parseDuration(apiDuration(words))).toBe(parseDuration(text))
  })

  it.each([
    ['7d', '7d'],
    [' 1d 12h ', '1d12h'],
    ['90 min', '90m'],
    ['', ''],
    ['soon', 'soon'],
  ])('“%s” is sent as “%s”', (typed, text) => expect(apiDuration(typed)).toBe(text))
})

describe('progress', () => {
  const progress = {
    phase: 'upload',
    files: 1,
    bytes: 620,
    total_files: 2,
    total_bytes: 1000,
    rate: 1,
    eta_seconds: 1084,
  } as never

  it('shows the share and the remaining time', () => {
    expect(fraction(progress)).toBe(0.62)
    expect(progressText(progress)).toBe('62 %, 18 min left')
  })

  it('reaches 100 % only at the end', () => {
    expect(progressText({ ...(progress as object), bytes: 1000, eta_seconds: undefined } as never)).toBe('99 %')
    expect(fraction({ ...(progress as object), bytes: 5000 } as never)).toBe(1)
  })

  it('shows the size if the total is unknown', () => {
    const unknown = { ...(progress as object), total_bytes: 0, total_files: 0, eta_seconds: undefined } as never
    expect(fraction(unknown)).toBeUndefined()
    expect(progressText(unknown)).toBe('620 B')
    expect(progressText(undefined)).toBe('')
  })

  it('measures the duration until the end of a run', () => {
    const run = { started_at: '2026-11-23T12:00:00Z', finished_at: null, status: 'running' }
    const now = Date.parse('2026-11-23T12:01:05Z')
    expect(runDuration(run, now)).toBe('1 min 05 s')
    expect(runDuration({ ...run, status: 'failed' }, now)).toBe('–')
    expect(runDuration({ ...run, status: 'succeeded', finished_at: '2026-11-23T12:00:07Z' }, now)).toBe('7 s')
    expect(runDuration({ ...run, started_at: null }, now)).toBe('–')
  })
})

it('sentence', () => expect([capitalise('active'), capitalise('')]).toEqual(['Active', '–']))
