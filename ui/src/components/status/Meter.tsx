import { distributeMarks } from './marks'
import type { Tone } from './states'
import './meter.css'

/** One section of a meter. */
export interface Part {
  key: string
  count: number
  tone: Tone | 'accent'
}

interface MeterProps {
  /** Description for screen readers. */
  label: string
  parts: Part[]
  /** The value of the full bar. Defaults to the sum of the parts. */
  total?: number
  /** Separates the parts by gaps. */
  segments?: boolean
}

/**
 * A bar of several parts. Each part that is not empty takes at least one percent,
 * so that a single failure among thousands stays visible.
 */
export function Meter({ label, parts, total, segments }: MeterProps) {
  const used = parts.reduce((n, p) => n + p.count, 0)
  const rest = Math.max(0, (total ?? used) - used)
  const shares = distributeMarks(
    [...parts.map((p) => ({ key: p.key, count: p.count * 1000 })), { key: '', count: rest * 1000 }],
    100,
  )
  return (
    <div className={segments ? 'meter meter-segments' : 'meter'} role="img" aria-label={label}>
      {parts.map((p, i) =>
        shares[i]!.marks > 0 && used > 0 ? (
          <span key={p.key} className={`meter-part tone-${p.tone}`} style={{ flexGrow: shares[i]!.marks }} />
        ) : null,
      )}
      {(rest > 0 || used === 0) && (
        <span className="meter-rest" style={{ flexGrow: used === 0 ? 1 : shares.at(-1)!.marks }} />
      )}
    </div>
  )
}

interface ProgressProps {
  label: string
  /** Between 0 and 1, or undefined while the total is unknown. */
  value: number | undefined
  tone?: Tone | 'accent'
}

/** A progress bar. Without a value it only shows activity. */
export function Progress({ label, value, tone = 'blue' }: ProgressProps) {
  const percent = value === undefined ? undefined : Math.round(Math.min(1, Math.max(0, value)) * 100)
  return (
    <div
      className={`meter tone-${tone}`}
      role="progressbar"
      aria-label={label}
      aria-valuemin={0}
      aria-valuemax={100}
      aria-valuenow={percent}
    >
      <span
        className={percent === undefined ? 'meter-part meter-unknown' : 'meter-part meter-progress'}
        style={{ width: `${percent ?? 100}%` }}
      />
    </div>
  )
}
