import { asProblem } from '../../api/problem'
import { Postponed } from '../change/useSend'
import { keepBackupsHeader } from './confirmations'
import { merge, type Selectors } from './merge'

/** What a form needs to send its change. */
export interface Change<T, O> {
  /** The object as the server has it now. */
  current: O
  /** The current object, converted to form values. */
  before: T
  /** The form values with the user's changes applied. */
  after: T
  /** Request headers that make the server refuse the change if the object has changed again. */
  headers: Record<string, string>
}

/** How a form reads and changes an existing object. */
export interface Edit<T, O, R> {
  read: () => Promise<O>
  draftOf: (object: O) => T
  write: (change: Change<T, O>) => Promise<R>
  selectors?: Selectors<T>
}

/** Says that nothing was saved, because somebody else has changed the same fields. */
export class EditConflict<T> extends Postponed {
  readonly theirs: T
  readonly merged: T
  readonly paths: string[]

  constructor(theirs: T, merged: T, paths: string[]) {
    super('Somebody else has changed the same fields.')
    this.theirs = theirs
    this.merged = merged
    this.paths = paths
  }
}

/** How often a change is sent if the object keeps changing between reading and writing. */
const maxAttempts = 3

/**
 * Saves the changes from base to mine without losing those of others. It throws an
 * EditConflict if both have changed the same field. Unless mayDelete is set, the server refuses a change after
 * which a retention deletes backups.
 */
export async function saveEdit<T extends object, O, R>(
  base: T,
  mine: T,
  edit: Edit<T, O, R>,
  mayDelete = false,
): Promise<R> {
  for (let attempt = 1; ; attempt++) {
    const current = await edit.read()
    const theirs = edit.draftOf(current)

    const { merged, conflicts } = merge({ base, mine, theirs }, edit.selectors)
    if (conflicts.length > 0) throw new EditConflict(theirs, merged, conflicts)

    const headers = { ...conditionFor(current), [keepBackupsHeader]: String(!mayDelete) }
    try {
      return await edit.write({ current, before: theirs, after: merged, headers })
    } catch (thrown) {
      if (asProblem(thrown).status !== 412 || attempt === maxAttempts) throw thrown
    }
  }
}

/** Returns the header that makes the manager refuse a change if the object is no longer as it was read. */
function conditionFor(object: unknown): Record<string, string> {
  if (object === null) return { 'If-None-Match': '*' }

  const { index } = object as { index?: number }
  return index ? { 'If-Match': `"${index}"` } : {} // settings have no version
}
