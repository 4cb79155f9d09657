/** The number of items in one category. */
export interface Count<K extends string = string> {
  key: K
  count: number
}

/** The number of marks for one category. */
export interface Marks<K extends string = string> {
  key: K
  marks: number
}

/**
 * Distributes `room` marks among categories in proportion to their counts. Each
 * category that is not empty gets at least one mark, at the cost of the largest,
 * so that one broken node among ten thousand stays visible. If all items fit, each
 * gets one mark. If there are more categories than marks, the last ones get none,
 * so put the important ones first.
 */
export function distributeMarks<K extends string>(counts: Count<K>[], room: number): Marks<K>[] {
  const total = counts.reduce((sum, c) => sum + Math.max(0, c.count), 0)
  if (total <= room) return counts.map((c) => ({ key: c.key, marks: Math.max(0, c.count) }))
  const shares = counts.map((c) => {
    const exact = (Math.max(0, c.count) / total) * room
    return { key: c.key, exact, marks: c.count > 0 ? Math.max(1, Math.floor(exact)) : 0 }
  })
  adjustToFit(shares, room)
  return shares.map(({ key, marks }) => ({ key, marks }))
}

interface Share {
  exact: number
  marks: number
}

/** Adds or removes single marks, where the error is smallest, until exactly `room` are used. */
function adjustToFit(shares: Share[], room: number) {
  for (let left = room - sum(shares); left > 0; left--) {
    pickHeaviest(
      shares,
      (s) => s.exact - s.marks,
      (s) => s.exact > 0,
    ).marks++
  }
  while (sum(shares) > room && shares.some((s) => s.marks > 1)) {
    pickHeaviest(
      shares,
      (s) => s.marks - s.exact,
      (s) => s.marks > 1,
    ).marks--
  }
  for (let i = shares.length - 1; i >= 0 && sum(shares) > room; i--) shares[i]!.marks = 0
}

function sum(shares: Share[]): number {
  return shares.reduce((n, s) => n + s.marks, 0)
}

function pickHeaviest<S extends Share>(shares: S[], weight: (s: S) => number, ok: (s: S) => boolean): S {
  const candidates = shares.filter(ok)
  return candidates.reduce((best, s) => (weight(s) > weight(best) ? s : best), candidates[0]!)
}
