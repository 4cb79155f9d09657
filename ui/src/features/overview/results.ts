/** Backup results in one period of the chart. */
export interface Bucket {
  from: string
  succeeded: number
  warning: number
  failed: number
}

/** Returns the top of a scale for values up to n: 1, 2 or 4 times a power of ten. */
export function scaleMax(n: number): number {
  if (n <= 4) return 4
  const power = 10 ** Math.floor(Math.log10(n))
  return [1, 2, 4, 10].map((step) => step * power).find((end) => end >= n) ?? n
}

/**
 * Returns the labels for every third hour in the user's time zone, with their positions between 0 and
 * 1. The right edge has no room for a label.
 */
export function hourLabels(buckets: Bucket[]): { at: number; label: string }[] {
  return buckets.flatMap(({ from }, i) => {
    const date = new Date(from)
    const at = i / buckets.length
    if (date.getMinutes() !== 0 || date.getHours() % 3 !== 0 || at > 0.95) return []
    return [{ at, label: `${String(date.getHours()).padStart(2, '0')}:00` }]
  })
}
