import { useEffect, useState } from 'react'
import { useMe } from '../../api/session'
import { keepBackupsHeader, useConfirmations } from './confirmations'
import { type Edit, EditConflict, saveEdit } from './edit'
import { equal, valueAt, withValue } from './merge'

const storageKeyPrefix = 'bcm-draft/'

/** A field that the user and somebody else have changed in different ways. */
export interface FieldConflict {
  /** Such as "retention.daily". */
  path: string
  mine: unknown
  theirs: unknown
}

/** The typed values of a form. After closing, reloading or a new login, the form offers to take them back. */
export interface Draft<T extends object> extends ReturnType<typeof useConfirmations> {
  values: T
  /** The values that the form began with. */
  before: T
  set: (change: Partial<T>) => void
  /** Takes back the unsaved entries of an earlier visit; absent if there are none. */
  resume: (() => void) | undefined
  /** Removes the stored entries after they were saved or discarded. */
  forget: () => void
  /** Removes the stored entries and resets the form to its initial values. */
  restart: () => void
  /** Begins again with other values, for forms that stay open after they were saved. */
  reset: (values: T) => void
  /** Saves the changes to an existing object. If it finds conflicts, it throws, and the next call overwrites them. */
  save: <O, R>(edit: Edit<T, O, R>) => Promise<R>
  conflicts: FieldConflict[]
  /** Resolves all conflicts by taking the server's values. */
  takeTheirs: () => void
}

/**
 * Keeps what the user types into a form in the session storage of the tab. The form
 * is named by what it changes, such as "tasks/new". Only changed fields are stored, so
 * changes that others make to the rest in the meantime are not reverted. Their old values
 * are stored too, to notice conflicts. Secrets are never stored.
 *
 * Stored entries come back only on request. Otherwise, the next edit would also save an abandoned right.
 */
export function useDraft<T extends object>(
  form: string,
  first: T | (() => T),
  secrets: readonly (keyof T)[] = [],
): Draft<T> {
  const key = `${storageKeyPrefix}${useMe().user.name}/${form}`
  const [latest, setLatest] = useState<T>(first)
  const [earlier, setEarlier] = useState(() => read(key, latest, secrets))
  const [before, setBefore] = useState<T>(latest)
  const [values, setValues] = useState<T>(latest)
  const [conflictPaths, setConflictPaths] = useState<string[]>([])
  const confirmations = useConfirmations(values)

  // biome-ignore lint/correctness/useExhaustiveDependencies: only the user's entries cause a write
  useEffect(() => {
    const typed = changes(before, values, secrets)
    write(key, isEmpty(typed) ? earlier : typed)
  }, [key, before, values])

  const resume = () => {
    setBefore({ ...before, ...earlier.before })
    setValues({ ...values, ...earlier.values })
    setEarlier(emptyDraft)
  }

  const forget = () => write(key, emptyDraft)

  const rebase = (stored: T, typed: T, paths: string[]) => {
    setLatest(stored)
    setBefore(stored)
    setValues(typed)
    setConflictPaths(paths)
    setEarlier(emptyDraft)
  }

  const reset = (stored: T) => {
    forget()
    rebase(stored, stored, [])
  }

  const save: Draft<T>['save'] = async (edit) => {
    try {
      const mayDelete = confirmations.isConfirmed(keepBackupsHeader)
      return await confirmations.asking(() => saveEdit(before, values, edit, mayDelete))
    } catch (thrown) {
      if (thrown instanceof EditConflict) rebase(thrown.theirs, thrown.merged, thrown.paths)
      throw thrown
    }
  }

  const conflicts = conflictPaths
    .map((path) => ({ path, mine: valueAt(values, path), theirs: valueAt(before, path) }))
    .filter(({ mine, theirs }) => !equal(mine, theirs))

  const takeTheirs = () => {
    setValues(conflicts.reduce((all, { path, theirs }) => withValue(all, path, theirs), values))
    setConflictPaths([])
  }

  return {
    values,
    before,
    set: (change) => setValues((was) => ({ ...was, ...change })),
    resume: isEmpty(earlier) ? undefined : resume,
    forget,
    restart: () => reset(latest),
    reset,
    save,
    conflicts,
    ...confirmations,
    takeTheirs,
  }
}

/** Removes the entries of all forms, since others may use this browser after a logout. */
export function forgetDrafts() {
  for (const key of Object.keys(sessionStorage)) if (key.startsWith(storageKeyPrefix)) sessionStorage.removeItem(key)
}

/** The changed fields of a form, with their old and new values. */
interface Stored<T> {
  before: Partial<T>
  values: Partial<T>
}

const emptyDraft = { before: {}, values: {} }

const isEmpty = ({ values }: Stored<object>) => Object.keys(values).length === 0

function pickFields<T>({ before, values }: Stored<T>, names: (keyof T)[]): Stored<T> {
  const only = (all: Partial<T>) => Object.fromEntries(names.map((name) => [name, all[name]])) as Partial<T>

  return { before: only(before), values: only(values) }
}

function storedNames<T extends object>(values: T, secrets: readonly (keyof T)[]): (keyof T)[] {
  return (Object.keys(values) as (keyof T)[]).filter((name) => !secrets.includes(name))
}

function changes<T extends object>(before: T, values: T, secrets: readonly (keyof T)[]): Stored<T> {
  const names = storedNames(values, secrets).filter((name) => !equal(values[name], before[name]))

  return pickFields<T>({ before, values }, names)
}

function write(key: string, stored: Stored<object>) {
  try {
    if (isEmpty(stored)) sessionStorage.removeItem(key)
    else sessionStorage.setItem(key, JSON.stringify(stored))
  } catch {
    // The storage is full or turned off. The form works without it.
  }
}

function read<T extends object>(key: string, first: T, secrets: readonly (keyof T)[]): Stored<T> {
  try {
    const stored = JSON.parse(sessionStorage.getItem(key) ?? '') as Stored<T>
    const usable = (name: keyof T) =>
      hasSameShape(stored.values[name], first[name]) && hasSameShape(stored.before[name], first[name])

    return pickFields(stored, storedNames(first, secrets).filter(usable))
  } catch {
    return emptyDraft
  }
}

/** Whether a stored value has the shape that the form expects. Another version of the console may have stored it. */
function hasSameShape(value: unknown, like: unknown): boolean {
  if (Array.isArray(like))
    return Array.isArray(value) && (like.length === 0 || value.every((one) => hasSameShape(one, like[0])))
  if (typeof like !== 'object' || like === null) return typeof value === typeof like
  if (typeof value !== 'object' || value === null) return false
  return Object.entries(like).every(([name, part]) => hasSameShape((value as Record<string, unknown>)[name], part))
}
