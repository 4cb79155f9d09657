/** Stands in for an object's name in the URL while the form for a new object is open. */
export const newObject = '?'

/** Value of the "run" parameter that opens the dialog for running a backup without selecting a task. */
export const noTaskSelected = '?'

/** Raw URL parameters. Repeated parameters have several values. */
export type RawSearch = Record<string, string | string[] | undefined>

/** Defines how one URL parameter is read and written. */
export interface Field<V> {
  /** The value if the parameter is missing or invalid. */
  defaultValue: V
  /** Returns the value, or undefined if it is invalid. */
  read: (texts: string[]) => V | undefined
  write: (value: V) => string[]
}

// biome-ignore lint/suspicious/noExplicitAny: the fields have different types, which Values preserves
export type Fields = Record<string, Field<any>>
type ValueOf<F> = F extends Field<infer V> ? V : never

/** The values of all parameters. */
export type Values<S extends Fields> = { [name in keyof S]: ValueOf<S[name]> }

const asList = (value: string) => (value === '' ? [] : [value])

/** A parameter that holds any text. */
export function textField(): Field<string> {
  return { defaultValue: '', read: (texts) => texts.at(-1), write: asList }
}

/** A parameter with any number of known values. Unknown ones are dropped. */
export function listField<const V extends string>(known: readonly V[]): Field<V[]> {
  return {
    defaultValue: [],
    read: (texts) => known.filter((value) => texts.includes(value)),
    write: (values) => values,
  }
}

/** A parameter with any number of arbitrary values, such as names of objects. */
export function freeListField(): Field<string[]> {
  return { defaultValue: [], read: (texts) => [...new Set(texts.filter((t) => t !== ''))], write: (values) => values }
}

/** A parameter that names the field to sort by, with a leading "-" for descending order. */
export function sortField(known: readonly string[], defaultValue: string): Field<string> {
  return {
    defaultValue,
    read: (texts) => texts.find((t) => known.includes(t.replace(/^-/, ''))),
    write: (value) => (value === defaultValue ? [] : [value]),
  }
}

/** A parameter that holds a day, such as 2026-11-23. */
export function dayField(): Field<string> {
  return {
    defaultValue: '',
    read: (texts) => texts.find((t) => /^\d{4}-\d{2}-\d{2}$/.test(t) && !Number.isNaN(Date.parse(t))),
    write: asList,
  }
}

/** A parameter that holds one of several known values. */
export function choiceField<const V extends string>(known: readonly V[], defaultValue: V): Field<V> {
  return {
    defaultValue,
    read: (texts) => known.find((value) => texts.includes(value)),
    write: (value) => (value === defaultValue ? [] : [value]),
  }
}

/** Reads and writes the URL parameters of one page. */
export class Search<S extends Fields> {
  private readonly fields: S

  constructor(fields: S) {
    this.fields = fields
  }

  /** Returns all values. Missing and invalid ones get their default. */
  readonly read = (raw: RawSearch): Values<S> => {
    const values: Record<string, unknown> = {}
    for (const [name, field] of Object.entries<Field<unknown>>(this.fields)) {
      values[name] = (isPresent(raw[name]) ? field.read(asStrings(raw[name])) : undefined) ?? field.defaultValue
    }
    return values as Values<S>
  }

  /** Returns the URL parameters for these values, without defaults. */
  readonly write = (values: Partial<Values<S>>): RawSearch => {
    const raw: RawSearch = {}
    for (const [name, field] of Object.entries<Field<unknown>>(this.fields)) {
      if (!(name in values)) continue
      const out = field.write(values[name as keyof S])
      if (out.length === 1) raw[name] = out[0]
      if (out.length > 1) raw[name] = [...out]
    }
    return raw
  }

  /** Removes unknown and invalid parameters. */
  readonly clean = (raw: RawSearch): RawSearch => this.write(this.read(raw))
}

function isPresent(value: RawSearch[string]): boolean {
  return value !== undefined && value.length > 0
}

function asStrings(value: RawSearch[string]): string[] {
  if (value === undefined) return []
  return typeof value === 'string' ? [value] : value
}

/** Parses the query of a URL. */
export function parseQuery(query: string): RawSearch {
  const raw = new Map<string, string | string[]>() // a plain object would mix up names such as "constructor"
  for (const [name, value] of new URLSearchParams(query)) {
    const before = raw.get(name)
    raw.set(name, before === undefined ? value : [...asStrings(before), value])
  }
  return Object.fromEntries(raw)
}

/** Formats URL parameters with a leading "?". Returns "" if there are none. */
export function formatQuery(raw: Record<string, unknown>): string {
  const params = new URLSearchParams()
  for (const [name, value] of Object.entries(raw)) {
    for (const one of Array.isArray(value) ? value : [value]) {
      if (one !== undefined && one !== null && one !== '') params.append(name, String(one))
    }
  }
  const query = params.toString()
  return query === '' ? '' : `?${query}`
}
