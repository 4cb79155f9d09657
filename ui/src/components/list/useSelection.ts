import { useEffect, useReducer, useState } from 'react'
import { type List } from '../../api/list'
import { live, type StreamObject } from '../../api/live'
import { merge } from '../../api/patch'
import { type Noun } from '../../api/queries'

/** The rows of a list that the user has ticked. */
export interface Selection<T> {
  ids: ReadonlySet<string>
  /** All of them, including those that a search or a filter has hidden since. */
  rows: T[]
  /** How many are not among the loaded rows of the list. */
  hidden: number
  select: (ids: Iterable<string>) => void
  clear: () => void
}

/** Keeps the selection of a list. Hidden rows follow live changes, because an action may depend on their state. */
export function useSelection<T extends StreamObject>(noun: Noun, list: Pick<List<T>, 'rows' | 'gone'>): Selection<T> {
  const [ids, setIds] = useState<ReadonlySet<string>>(new Set())
  const [known] = useState(() => new Map<string, T>())
  const [, render] = useReducer((count: number) => count + 1, 0)
  useEffect(
    () =>
      live.onChanges((batch) => {
        for (const change of batch) {
          const row = known.get(change.id)
          if (!row || change.topic !== noun) continue

          if (change.kind === 'removed') known.delete(change.id)
          else known.set(change.id, merge(row, change))
          render()
        }
      }),
    [known, noun],
  )

  const shown = list.rows.filter(({ id }) => ids.has(id) && !list.gone.has(id))
  for (const id of known.keys()) if (!ids.has(id)) known.delete(id)
  for (const row of shown) known.set(row.id, row)

  return {
    ids,
    rows: [...known.values()],
    hidden: known.size - shown.length,
    select: (chosen) => setIds(new Set(chosen)),
    clear: () => setIds(new Set()),
  }
}
