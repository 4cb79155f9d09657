import { keepPreviousData, useInfiniteQuery, useQueryClient } from '@tanstack/react-query'
import { useCallback, useEffect, useMemo, useRef, useState } from 'react'
import { live, type StreamObject } from './live'
import { type Pages, patch } from './patch'
import { asProblem, type Problem } from './problem'
import { keys, type Noun } from './queries'
import type { Page } from './types'

/** How objects of one kind are fetched, filtered and sorted. */
export interface Listing<T extends StreamObject, P extends object> {
  noun: Noun
  /** Polling interval in ms, for rows whose changes the event stream does not report. */
  every?: number | ((rows: T[]) => number | false)
  fetch: (params: P & { limit: number; next?: string }) => Promise<Page<T>>
  /** Whether a change may move the row to another position, or out of the filtered list. */
  moves: (before: T, after: T) => boolean
  /** Whether a row matches these filters, as far as the browser can tell. */
  matches: (row: T, params: P) => boolean
}

/** The state of a list, as DataGrid shows it. */
export interface List<T> {
  rows: T[]
  /** Number of rows on the server, whether loaded or not. */
  total: number
  /** The first page is still loading. */
  loading: boolean
  /** The rows still belong to the previous filters. */
  stale: boolean
  problem: Problem | undefined
  /** Takes the index of the last visible row, and loads the list up to it. */
  reach: (index: number) => void
  /** Postpones refreshes while the user is working in the table. */
  hold: (held: boolean) => void
  /** Number of changes that a refresh would apply. */
  moved: number
  gone: ReadonlySet<string>
  refresh: () => void
}

const pageSize = 100
const maxPageSize = 1000

/** Delay in ms before a list is refetched after a change that moves rows. */
const refetchDelay = 600

/** Minimum time in ms between two fetches of the same list. */
const minRefetchInterval = 2000

const noIds: ReadonlySet<string> = new Set()

/** Adds the name as a second sort field. */
export function thenByName(sort: string): string {
  return /^-?name$/.test(sort) ? sort : `${sort},name`
}

/** Whether the filter contains one of the values. An empty filter matches everything. */
export function matchesFilter(filter: string[] | undefined, ...values: string[]): boolean {
  return !filter || filter.length === 0 || values.some((value) => filter.includes(value))
}

/** Whether one of the texts contains the query, ignoring case. */
export function hasText(q: string | undefined, ...texts: (string | undefined)[]): boolean {
  return !q || texts.some((text) => text?.toLowerCase().includes(q.toLowerCase()))
}

/** Loads a list page by page and applies live changes to it. */
export function useList<T extends StreamObject, P extends object>(listing: Listing<T, P>, params: P): List<T> {
  const client = useQueryClient()
  const key = useMemo(() => keys.list(listing.noun, params), [listing.noun, params])
  const wanted = useRef(0)
  const loadedNow = useRef(0)
  const query = useInfiniteQuery({
    queryKey: key,
    initialPageParam: undefined as string | undefined,
    queryFn: ({ pageParam }) => {
      const behind = pageParam === undefined ? 0 : wanted.current - loadedNow.current
      const limit = Math.min(maxPageSize, Math.max(pageSize, Math.ceil(behind / pageSize) * pageSize))
      return listing.fetch({ ...params, limit, next: pageParam })
    },
    getNextPageParam: (last) => last.next || undefined,
    placeholderData: keepPreviousData,
    refetchInterval: ({ state }) => {
      const { every = false } = listing
      return typeof every === 'function' ? every(state.data?.pages.flatMap((page) => page.items) ?? []) : every
    },
  })
  const { data, hasNextPage, isFetchingNextPage, fetchNextPage, refetch, isPlaceholderData } = query
  const rows = useMemo(() => data?.pages.flatMap((page) => page.items) ?? [], [data])
  loadedNow.current = rows.length

  const more = useCallback(() => {
    if (wanted.current >= loadedNow.current && hasNextPage && !isFetchingNextPage && !isPlaceholderData)
      void fetchNextPage()
  }, [hasNextPage, isFetchingNextPage, isPlaceholderData, fetchNextPage])
  useEffect(more, [more, rows.length])
  const reach = useCallback(
    (index: number) => {
      wanted.current = index
      more()
    },
    [more],
  )

  const changes = useChanges(listing, key, query.dataUpdatedAt, query.isFetching, () => void refetch())
  useEffect(
    () =>
      live.onChanges((batch) => {
        const mine = batch.filter((change) => change.topic === listing.noun)
        if (mine.length === 0) return
        const before = client.getQueryData<Pages<T>>(key)
        if (!before) return
        const complete = before.pages.at(-1)?.next === undefined
        const matches = (row: T) => listing.matches(row, params)
        const after = patch(before, mine, { moves: listing.moves, matches, complete })
        if (after.pages !== before)
          client.setQueryData(key, after.pages, { updatedAt: client.getQueryState(key)?.dataUpdatedAt })
        changes.add(after.moved, after.gone)
      }),
    [client, key, listing, params, changes.add],
  )

  const first = data?.pages[0]
  return {
    rows,
    total: hasNextPage ? Math.max(first?.total ?? 0, rows.length) : rows.length,
    loading: query.isPending,
    stale: isPlaceholderData,
    problem: query.error ? asProblem(query.error) : undefined,
    reach,
    hold: changes.hold,
    moved: changes.moved,
    gone: changes.gone,
    refresh: () => void refetch(),
  }
}

interface Waiting {
  ids: ReadonlySet<string>
  gone: ReadonlySet<string>
}

const noWaiting: Waiting = { ids: noIds, gone: noIds }

/** Counts changes that move rows, and refetches once the user has left the table. */
function useChanges(listing: unknown, key: unknown, loadedAt: number, fetching: boolean, refetch: () => void) {
  const [waiting, setWaiting] = useState(noWaiting)
  const [held, hold] = useState(false)
  const again = useRef(refetch)
  again.current = refetch

  const add = useCallback((moved: string[], gone: string[]) => {
    if (moved.length === 0 && gone.length === 0) return
    setWaiting((was) => ({ ids: new Set([...was.ids, ...moved]), gone: new Set([...was.gone, ...gone]) }))
  }, [])
  useEffect(() => setWaiting(noWaiting), [listing, key, loadedAt])
  const many = waiting.ids.size
  useEffect(() => {
    if (many === 0 || held || fetching) return
    const timer = setTimeout(() => again.current(), Math.max(refetchDelay, loadedAt + minRefetchInterval - Date.now()))
    return () => clearTimeout(timer)
  }, [many, held, fetching, loadedAt])
  return { moved: many, gone: waiting.gone, hold, add }
}
