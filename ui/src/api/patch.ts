import type { InfiniteData } from '@tanstack/react-query'
import type { Change, StreamObject } from './live'
import type { Page } from './types'

/** The loaded pages of a list. */
export type Pages<T> = InfiniteData<Page<T>, PageRequest>

/** The parameters that select one page of a list. */
export interface PageRequest {
  limit: number
  next?: string
}

/** The result of applying a batch of changes to a list. */
export interface Patched<T> {
  pages: Pages<T>
  /** Ids of rows that are new, removed, or may belong to another position. */
  moved: string[]
  /** Ids of rows that were removed on the server but are still shown. */
  gone: string[]
}

/** How changes affect the order and the filters of a list. */
export interface Rules<T> {
  /** Whether a change may move the row to another position. */
  mayMoveRow: (before: T, after: T) => boolean
  /** Whether a row matches the filters, as far as the browser can tell. */
  matches: (row: T) => boolean
  /** Whether all rows are loaded. If not, an unknown row is most likely further down. */
  complete: boolean
}

/**
 * Applies a batch of changes to the loaded rows. Rows keep their positions, so
 * that the list never jumps under the pointer. Rows that would move are returned
 * in moved instead, and appear in the right order after a refresh.
 */
export function patch<T extends StreamObject>(pages: Pages<T>, batch: Change[], rules: Rules<T>): Patched<T> {
  const changesById = new Map<string, Change[]>()
  for (const change of batch) changesById.set(change.id, [...(changesById.get(change.id) ?? []), change])
  const moved = new Set<string>()
  const gone: string[] = []
  const seen = new Set<string>()
  let touched = false
  const patchRow = (row: T): T => {
    const changes = changesById.get(row.id)
    if (!changes) return row
    seen.add(row.id)
    let updated = row
    for (const change of changes) {
      if (change.kind === 'removed') {
        gone.push(row.id)
        moved.add(row.id)
      } else {
        updated = merge(updated, change)
      }
    }
    if (updated !== row) touched = true
    if (updated !== row && rules.mayMoveRow(row, updated)) moved.add(row.id)
    return updated
  }
  const patched = pages.pages.map((page) => ({ ...page, items: page.items.map(patchRow) }))
  for (const change of batch) {
    if (change.kind !== 'changed' || seen.has(change.id)) continue
    const row = change.object as T
    if (rules.matches(row) && (rules.complete || isNew(row))) moved.add(change.id)
  }
  return { pages: touched ? { ...pages, pages: patched } : pages, moved: [...moved], gone }
}

/** Applies one change to an object. Changes older than the object are ignored. */
export function merge<T extends StreamObject>(row: T, change: Change): T {
  if (change.kind === 'progress') return { ...row, progress: change.progress, division: change.division }
  if (change.kind === 'removed') return row
  const after = change.object as T
  if (logIndexOf(after) < logIndexOf(row)) return row
  return { ...row, ...after }
}

/** Whether an object has not been changed since its creation. */
function isNew(object: StreamObject): boolean {
  const { created_at, updated_at } = object as { created_at?: string; updated_at?: string }
  return created_at === updated_at
}

function logIndexOf(object: StreamObject): number {
  const { index } = object as { index?: number }
  return index ?? Number.MAX_SAFE_INTEGER
}
