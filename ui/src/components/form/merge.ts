type Fields = Record<string, unknown>

/** Three versions of the values of a form. */
export interface Versions<T> {
  /** The values when the form was opened. */
  base: T
  /** The values with the user's edits. */
  mine: T
  /** The current values on the server. */
  theirs: T
}

/** Fields that select between alternatives, each with the fields that only count for one of the alternatives. */
export type Selectors<T> = { [field in keyof T]?: (keyof T)[] }

/** Whether two values of a form are equal. */
export function equal(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}

function hasFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Returns the value at a path such as "retention.daily". */
export function valueAt(values: object, path: string): unknown {
  return path.split('.').reduce<unknown>((part, name) => (part as Fields)[name], values)
}

/** Returns a copy with another value at a path. */
export function withValue<T>(values: T, path: string, value: unknown): T {
  const [name = '', ...rest] = path.split('.')
  const part = rest.length === 0 ? value : withValue((values as Fields)[name], rest.join('.'), value)

  return { ...values, [name]: part }
}

/** Returns the paths of all single values. A list counts as one value. */
function pathsOf(values: object): string[] {
  return Object.entries(values).flatMap(([name, value]) =>
    hasFields(value) ? pathsOf(value).map((path) => `${name}.${path}`) : [name],
  )
}

/**
 * Applies the user's changes to the server's version. Conflicts are the paths of the values
 * that both have changed in different ways; the result has the user's value there.
 */
export function merge<T extends object>({ base, mine, theirs }: Versions<T>, selectors: Selectors<T> = {}) {
  const hasChanged = (version: T, path: string) => !equal(valueAt(version, path), valueAt(base, path))
  const affects = (version: T, path: string) => {
    const dependents = (selectors[path as keyof T] ?? []) as string[]
    return [path, ...dependents].some((one) => hasChanged(version, one))
  }

  let merged = theirs
  const conflicts: string[] = []

  for (const path of pathsOf(base)) {
    const value = valueAt(mine, path)
    if (!affects(mine, path) || equal(value, valueAt(theirs, path))) continue

    merged = withValue(merged, path, value)
    if (affects(theirs, path)) conflicts.push(path)
  }

  return { merged, conflicts }
}
