import { useEffect, useState } from 'react'
import type { List } from '../../api/list'

/** Runs an action once all rows of a list are loaded. While one waits, the caller must load them. */
export function useAllRows<T>({ rows, total, stale, problem }: List<T>) {
  const [action, setAction] = useState<(rows: T[]) => void>()

  useEffect(() => {
    if (!action) return
    // With other filters or after an error, the rows are not those that the user asked for.
    const givenUp = stale || problem !== undefined
    if (!givenUp && rows.length < total) return

    setAction(undefined)
    if (!givenUp) action(rows)
  }, [action, rows, total, stale, problem])

  return { waiting: action !== undefined, withAllRows: (act: (rows: T[]) => void) => setAction(() => act) }
}
