import type { Figures } from '../../api/types'
import { bytes, count, duration, plural } from '../../text/format'

export type Measure = 'results' | 'duration' | 'new' | 'size'

interface Look {
  label: string
  series: { name: keyof Figures; label: string; color: string }[]
  format: (value: number) => string
}

const plain = (name: keyof Figures, label: string) => [{ name, label, color: 'var(--accent-bar)' }]

/** What a chart of the history can show. */
export const measures: Record<Measure, Look> = {
  results: {
    label: 'Results',
    series: [
      { name: 'good', label: 'Good', color: 'var(--green)' },
      { name: 'suspicious', label: 'Suspicious', color: 'var(--amber)' },
      { name: 'failed', label: 'Failed', color: 'var(--red)' },
      { name: 'missed', label: 'Missed', color: 'var(--grey)' },
    ],
    format: count,
  },
  duration: { label: 'Duration', series: plain('seconds', 'Mean duration'), format: (n) => duration(n * 1000) },
  new: { label: 'New data', series: plain('new_bytes', 'New data'), format: bytes },
  size: { label: 'Size', series: plain('size', 'Size'), format: bytes },
}

/** Says in a sentence what a chart shows. */
export function summaryOf(measure: Measure, total: Figures): string {
  const { good, suspicious, failed, missed, growth } = total
  switch (measure) {
    case 'results':
      return (
        `${plural(good, 'good backup')}, ${count(suspicious)} suspicious, ` +
        `${count(failed)} failed, ${count(missed)} missed.`
      )
    case 'duration':
      return `A backup took ${duration(total.seconds * 1000)} on average.`
    case 'new':
      return `Backups stored ${bytes(total.new_bytes)} of new data.`
    case 'size':
      return `${bytes(total.size)} now, ${bytes(Math.abs(growth))} ${growth < 0 ? 'less' : 'more'} than at first.`
  }
}
