import type { List } from '../../api/list'
import type { Problem } from '../../api/problem'

const noIds: ReadonlySet<string> = new Set()
const noop = () => {}

interface Source<T> {
  rows: T[] | undefined
  problem: Problem | undefined
  refresh: () => void
}

/** Wraps rows that are already loaded and filtered as a List for DataGrid. */
export function fixedList<T>({ rows, problem, refresh }: Source<T>): List<T> {
  return {
    rows: rows ?? [],
    total: rows?.length ?? 0,
    loading: rows === undefined && !problem,
    stale: false,
    problem,
    loadUpTo: noop,
    postponeRefresh: noop,
    moved: 0,
    gone: noIds,
    refresh,
  }
}
