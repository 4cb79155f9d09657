import { useNavigate, useSearch } from '@tanstack/react-router'
import { useCallback, useMemo } from 'react'
import type { Fields, RawSearch, Search, Values } from './search'

/** How a change of the URL affects the browser history. */
export interface HistoryOptions {
  /** Adds a history entry, so that "Back" undoes the change. Otherwise the current entry is replaced. */
  push?: boolean
}

/** Returns the state of a page from its URL, and a function to change it. */
export function useSearchState<S extends Fields>(search: Search<S>) {
  const raw = useSearch({ strict: false }) as RawSearch
  const navigate = useNavigate()
  const values = useMemo(() => search.read(raw), [search, raw])
  const set = useCallback(
    (change: Partial<Values<S>>, step: HistoryOptions = {}) => {
      void navigate({
        to: '.',
        search: ((before: RawSearch) => search.write({ ...search.read(before), ...change })) as never,
        replace: !step.push,
      })
    },
    [navigate, search],
  )
  return [values, set] as const
}
