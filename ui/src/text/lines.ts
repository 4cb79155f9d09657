/** Splits a text into trimmed lines, without empty ones. */
export function lines(text: string): string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')
}

/** Returns the fields of `after` that differ from `before`. */
export function changedFields<T extends object>(before: T, after: T): Partial<T> {
  const out: Partial<T> = {}
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)]) as Set<keyof T>) {
    if (JSON.stringify(before[key]) !== JSON.stringify(after[key])) out[key] = after[key]
  }
  return out
}

/** Parses labels such as "rack=7", one per line. The text must have passed the check labelPairs. */
export function labelsOf(text: string): Record<string, string> {
  return Object.fromEntries(
    lines(text).map((line) => {
      const at = line.indexOf('=')
      return [line.slice(0, at).trim(), line.slice(at + 1).trim()]
    }),
  )
}

export interface Labelled {
  labels?: Record<string, string>
}

/** Returns the labels of an object as name=value. */
export function labelTexts({ labels }: Labelled): string[] {
  return Object.entries(labels ?? {}).map(([name, value]) => `${name}=${value}`)
}

/** Formats labels for editing, one per line. */
export function labelLines(labels: Record<string, string> | undefined): string {
  return labelTexts({ labels }).join('\n')
}

/** Adds the labels in some lines, and removes those whose names are in others. */
export function changedLabels(labels: Record<string, string>, added: string, removed: string): Record<string, string> {
  const kept = Object.entries(labels).filter(([name]) => !lines(removed).includes(name))
  return { ...Object.fromEntries(kept), ...labelsOf(added) }
}
