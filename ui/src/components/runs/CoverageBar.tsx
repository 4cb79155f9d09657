import { dateTime, exactTime, plural } from '../../text/format'
import { nearest, rangesOf, type Span } from './coverage'
import './coverage.css'

interface Props {
  /** At least one, the oldest first. */
  spans: Span[]
  /** undefined for the end. */
  value: number | undefined
  onChange: (at: number) => void
}

const maxNamedGaps = 3

/** Shows the times to which a database can be restored, and selects one of them. */
export function CoverageBar({ spans, value, onChange }: Props) {
  const first = spans[0]!.from
  const last = spans.at(-1)!.to
  const start = Math.floor(Date.parse(first) / 1000) * 1000
  const end = Math.max(Math.floor(Date.parse(last) / 1000) * 1000, start + 1000)
  const place = (at: string) => Math.min((100 * (Date.parse(at) - start)) / (end - start), 100)
  const gaps = spans.slice(1).map(({ from }, i) => ({ from: spans[i]!.to, to: from }))
  const ranges = rangesOf(spans)
  const at = value ?? end

  const select = (wanted: number) => {
    // A step with an arrow key crosses a gap, instead of falling back to its edge.
    const ahead = ranges.filter(({ from, to }) => (wanted > at ? to > at : from < at))
    onChange(nearest(Math.abs(wanted - at) === 1000 && ahead.length > 0 ? ahead : ranges, wanted))
  }

  return (
    <div className="coverage">
      <div className="coverage-bar">
        {gaps.map(({ from, to }) => (
          <span key={from} style={{ left: `${place(from)}%`, width: `${place(to) - place(from)}%` }} />
        ))}
        <input
          type="range"
          aria-label="Restorable times"
          aria-valuetext={exactTime(new Date(at).toISOString())}
          min={start}
          max={end}
          step={1000}
          value={at}
          disabled={ranges.length === 0}
          onChange={(e) => select(Number(e.currentTarget.value))}
        />
      </div>
      <p className="coverage-ends">
        <span>{dateTime(first)}</span>
        <span>{dateTime(last)}</span>
      </p>
      {gaps.length > maxNamedGaps && <p>{plural(gaps.length - maxNamedGaps, 'earlier gap')}</p>}
      {gaps.slice(-maxNamedGaps).map(({ from, to }) => (
        <p key={from}>{`Gap from ${dateTime(from)} to ${dateTime(to)}`}</p>
      ))}
    </div>
  )
}
