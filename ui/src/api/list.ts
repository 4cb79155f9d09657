import { keepPreviousData, type QueryKey, useInfiniteQuery, useQueryClient } from '@tanstack/react-query'
import { useCallback, useEffect, useMemo, useRef, useState } from 'react'
import { type Change, live, type StreamObject } from './live'
import { type PageRequest, type Pages, patch } from './patch'
import { asProblem, type Problem } from './problem'
import { keys, type Noun } from './queries'
import type { Page } from './types'

/** How objects of one kind are fetched, filtered and sorted. */
export interface Listing<T extends StreamObject, P extends object> {
  noun: Noun
  /** Polling interval in ms, for rows whose changes the event stream does not report. */
  pollInterval?: number | ((rows: T[]) => number | false)
  fetch: (params: P & PageRequest) => Promise<Page<T>>
  /** Whether a change may move the row to another position, or out of the filtered list. */
  mayMoveRow: (before: T, after: T) => boolean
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
  /** Loads more pages until the row with this index is available. */
  loadUpTo: (index: number) => void
  /** Postpones refreshes while the user is working in the table. */
  postponeRefresh: (held: boolean) => void
  /** Number of added, removed or reordered rows that the next refresh will show. */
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

/** Reads a whole list, for an action or a choice that must not miss a row. */
export async function allPages<T>(read: (page: PageRequest) => Promise<Page<T>>, next?: string): Promise<T[]> {
  const page = await read({ limit: maxPageSize, next })
  return page.next ? [...page.items, ...(await allPages(read, page.next))] : page.items
}

/** Asks for the page after these, large enough to reach a row. A refresh then needs no more pages than before. */
function nextPage(pages: Page<unknown>[], wantedRow: number): PageRequest | undefined {
  const next = pages.at(-1)?.next
  if (!next) return undefined

  const missingRows = wantedRow + 1 - pages.reduce((sum, page) => sum + page.items.length, 0)
  const limit = Math.min(maxPageSize, Math.max(pageSize, Math.ceil(missingRows / pageSize) * pageSize))
  return { limit, next }
}

/** Loads a list page by page and applies live changes to it. */
export function useList<T extends StreamObject, P extends object>(listing: Listing<T, P>, params: P): List<T> {
  const client = useQueryClient()
  const key = useMemo(() => keys.list(listing.noun, params), [listing.noun, params])
  const wantedRows = useRef(0)
  const loadedRows = useRef(0)
  const query = useInfiniteQuery({
    queryKey: key,
    initialPageParam: { limit: pageSize } as PageRequest,
    queryFn: ({ pageParam }) => listing.fetch({ ...params, ...pageParam }),
    // A refresh must keep the loaded rows, because they may be selected.
    getNextPageParam: (_, pages) => nextPage(pages, Math.max(wantedRows.current, loadedRows.current - 1)),
    placeholderData: keepPreviousData,
    refetchInterval: ({ state }) => {
      const { pollInterval = false } = listing
      return typeof pollInterval === 'function'
        ? pollInterval(state.data?.pages.flatMap((page) => page.items) ?? [])
        : pollInterval
    },
  })
  const { data, hasNextPage, isFetchingNextPage, fetchNextPage, refetch, isPlaceholderData } = query
  const rows = useMemo(() => data?.pages.flatMap((page) => page.items) ?? [], [data])
  loadedRows.current = rows.length

  const loadMore = useCallback(() => {
    if (wantedRows.current >= loadedRows.current && hasNextPage && !isFetchingNextPage && !isPlaceholderData)
      void fetchNextPage()
  }, [hasNextPage, isFetchingNextPage, isPlaceholderData, fetchNextPage])
  useEffect(loadMore, [loadMore, rows.length])
  const loadUpTo = useCallback(
    (index: number) => {
      wantedRows.current = index
      loadMore()
    },
    [loadMore],
  )

  const changes = usePendingChanges(listing, key, query.dataUpdatedAt, query.isFetching, () => void refetch())
  const applyChanges = useCallback(
    (batch: Change[]) => {
      const before = client.getQueryData<Pages<T>>(key)
      if (!before) return
      const complete = before.pages.at(-1)?.next === undefined
      const matches = (row: T) => listing.matches(row, params)
      const after = patch(before, batch, { mayMoveRow: listing.mayMoveRow, matches, complete })
      if (after.pages !== before)
        client.setQueryData(key, after.pages, { updatedAt: client.getQueryState(key)?.dataUpdatedAt })
      changes.add(after.moved, after.gone)
    },
    [client, key, listing, params, changes.add],
  )
  useChanges(key, query.dataUpdatedAt, applyChanges)

  const first = data?.pages[0]
  return {
    rows,
    total: hasNextPage ? Math.max(first?.total ?? 0, rows.length) : rows.length,
    loading: query.isPending,
    stale: isPlaceholderData,
    problem: query.error ? asProblem(query.error) : undefined,
    loadUpTo,
    postponeRefresh: changes.hold,
    moved: changes.moved,
    gone: changes.gone,
    refresh: () => void refetch(),
  }
}

/** Passes on the changes for a list. Those during a fetch are repeated after it, because its response may be older. */
function useChanges(key: QueryKey, loadedAt: number, apply: (batch: Change[]) => void) {
  const client = useQueryClient()
  const duringFetch = useRef<Change[]>([])

  useEffect(() => {
    const [noun] = key
    const isFetching = () => client.getQueryState(key)?.fetchStatus === 'fetching'
    if (!isFetching() && duringFetch.current.length > 0) apply(duringFetch.current.splice(0))

    return live.onChanges((batch) => {
      const ownChanges = batch.filter((change) => change.topic === noun)
      if (ownChanges.length === 0) return
      if (isFetching()) duringFetch.current.push(...ownChanges.filter((change) => change.kind !== 'progress'))
      apply(ownChanges)
    })
  }, [client, key, loadedAt, apply])
}

interface PendingChanges {
  ids: ReadonlySet<string>
  gone: ReadonlySet<string>
}

const noPendingChanges: PendingChanges = { ids: noIds, gone: noIds }

/** Counts changes that move rows, and refetches once the user has left the table. */
function usePendingChanges(listing: unknown, key: unknown, loadedAt: number, fetching: boolean, refetch: () => void) {
  const [waiting, setWaiting] = useState(noPendingChanges)
  const [held, hold] = useState(false)
  const latestRefetch = useRef(refetch)
  latestRefetch.current = refetch

  const add = useCallback((moved: string[], gone: string[]) => {
    if (moved.length === 0 && gone.length === 0) return
    setWaiting((was) => ({ ids: new Set([...was.ids, ...moved]), gone: new Set([...was.gone, ...gone]) }))
  }, [])
  useEffect(() => setWaiting(noPendingChanges), [listing, key, loadedAt])
  const pendingCount = waiting.ids.size
  useEffect(() => {
    if (pendingCount === 0 || held || fetching) return
    const timer = setTimeout(
      () => latestRefetch.current(),
      Math.max(refetchDelay, loadedAt + minRefetchInterval - Date.now()),
    )
    return () => clearTimeout(timer)
  }, [pendingCount, held, fetching, loadedAt])
  return { moved: pendingCount, gone: waiting.gone, hold, add }
}
