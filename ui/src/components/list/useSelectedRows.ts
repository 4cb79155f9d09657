import { useEffect, useReducer, useState } from 'react'
import { live, type StreamObject } from '../../api/live'
import { merge } from '../../api/patch'
import type { Noun } from '../../api/queries'

/**
 * Returns the selected rows, including those that a search or a filter has hidden since.
 * Hidden rows follow live changes, because an action may depend on their state.
 */
export function useSelectedRows<T extends StreamObject>(noun: Noun, rows: T[], selected: ReadonlySet<string>): T[] {
  const [known] = useState(() => new Map<string, T>())
  const [, render] = useReducer((count: number) => count + 1, 0)
  useEffect(
    () =>
      live.onChanges((batch) => {
        for (const change of batch) {
          const row = known.get(change.id)
          if (!row || change.topic !== noun) continue
          known.set(change.id, merge(row, change))
          render()
        }
      }),
    [known, noun],
  )

  for (const id of known.keys()) if (!selected.has(id)) known.delete(id)
  for (const row of rows) if (selected.has(row.id)) known.set(row.id, row)
  return [...known.values()]
}
