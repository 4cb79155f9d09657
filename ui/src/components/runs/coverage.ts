import type { Schemas } from '../../api/types'

export type Span = Schemas['Span']

/** Whole seconds to which a database can be restored, in milliseconds since 1970. */
export interface Range {
  from: number
  to: number
}

/** Returns the whole seconds within spans. Date.parse drops microseconds, so a start may be a little later. */
export function rangesOf(spans: readonly Span[]): Range[] {
  return spans
    .map(({ from, to }) => ({
      from: Math.floor(Date.parse(from) / 1000) * 1000 + 1000,
      to: Math.floor(Date.parse(to) / 1000) * 1000,
    }))
    .filter(({ from, to }) => from <= to)
}

/** Returns the time in the ranges that is nearest to another one. There must be a range. */
export function nearest(ranges: readonly Range[], at: number): number {
  return ranges
    .map(({ from, to }) => Math.min(Math.max(at, from), to))
    .reduce((best, next) => (Math.abs(next - at) < Math.abs(best - at) ? next : best))
}

/** Returns the value of a field for a date and a time, in the reader's zone. */
export function fieldValue(at: number): string {
  return new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 19)
}
