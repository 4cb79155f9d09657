import { type Query, QueryClient, queryOptions } from '@tanstack/react-query'
import { repeatLateRequests } from './lateResponses'
import { type Change, live, type Topic } from './live'
import { merge } from './patch'
import { asProblem } from './problem'
import type { paths } from './schema'

/** The first part of a path of the API, such as "tasks". */
type CollectionName<Path> = Path extends `/v1/${infer Name}`
  ? Name extends `${string}/${string}`
    ? never
    : Name
  : never

/** Kinds of objects in the cache, including those that the event stream does not report. */
export type Noun = Topic | CollectionName<keyof paths> | 'objects'

/** Cache keys. Each begins with the kind of object. */
export const keys = {
  me: ['me'] as const,
  stats: ['stats'] as const,
  cluster: ['cluster'] as const,
  stateCopies: ['state-copies'] as const,
  attacked: ['attacked'] as const,
  all: (noun: Noun) => [noun] as const,
  /** One object, by the name or id that was requested. */
  one: (noun: Noun, id: string) => [noun, 'one', id] as const,
  /** A list that is loaded page by page while scrolling. */
  list: (noun: Noun, params: object) => [noun, 'list', params] as const,
  /** The first rows of a list, refetched after changes. */
  top: (noun: Noun, params: object) => [noun, 'top', params] as const,
}

/**
 * Returns the query for one object, by its name or ID; "" asks for nothing. While the object is shown, it is read by
 * its ID, and so survives a change of its name. Afterwards it is forgotten, because the name may pass to another.
 */
export function objectQuery<T extends { id: string }>(noun: Noun, ref: string, read: (ref: string) => Promise<T>) {
  return queryOptions({
    queryKey: keys.one(noun, ref),
    queryFn: ({ client, queryKey }) => read(client.getQueryData<T>(queryKey)?.id ?? ref),
    enabled: ref !== '',
    gcTime: 0,
  })
}

/** Minimum time in ms between two refetches that changes cause. */
const minRefreshInterval = 1000

export function newQueryClient(): QueryClient {
  return new QueryClient({
    defaultOptions: {
      queries: {
        staleTime: 5000,
        refetchOnWindowFocus: false,
        retry: (count, error) => count < 2 && asProblem(error).retryable,
        retryDelay: (count) => 400 * 2 ** count,
        networkMode: 'always',
      },
    },
  })
}

/**
 * Keeps the cache up to date with the event stream. Single objects and short
 * lists are updated in place and refetched soon afterwards. Long lists update
 * their own rows (list.ts). Returns a function that stops the updates.
 */
export function bindLive(client: QueryClient): () => void {
  const lateRequests = repeatLateRequests(client)
  const refresh = throttled((topic: Topic) => {
    lateRequests.refetch([topic, 'top'])
    lateRequests.refetch(keys.stats)
    lateRequests.refetch(['alerts'])
    if (topic === 'clients') lateRequests.refetch(['protection']) // it counts them too
  }, minRefreshInterval)
  const offChanges = live.onChanges((batch) => {
    lateRequests.onChanges(batch)
    for (const change of batch) {
      if (change.topic === 'cluster' && change.kind === 'changed') client.setQueryData(keys.cluster, change.object)
      else applyChange(client, change)
    }
    const changed = batch.filter((c) => c.kind !== 'progress').map((c) => c.topic)
    for (const topic of new Set(changed)) {
      void client.invalidateQueries({ queryKey: [topic, 'list'], refetchType: 'none' })
      refresh(topic)
    }
  })
  const offResync = live.onResync((gap) => {
    // Long lists are complete if no event was missed. Everything else is cheap to refetch.
    const stale = ({ queryKey, state }: Query) => gap === 'missed' || queryKey[1] !== 'list' || state.status === 'error'
    void client.invalidateQueries({ predicate: stale })
  })
  return () => {
    offChanges()
    offResync()
    lateRequests.stop()
  }
}

interface Row {
  id: string
}

function applyChange(client: QueryClient, change: Change) {
  const isChangedRow = (row: unknown) => (row as Row | undefined)?.id === change.id
  const singleObjectQueries = { queryKey: [change.topic, 'one'] }
  if (change.kind === 'removed') {
    void client.invalidateQueries({ ...singleObjectQueries, predicate: (query) => isChangedRow(query.state.data) })
    return
  }
  client.setQueriesData<Row>(singleObjectQueries, (row) => (row && isChangedRow(row) ? merge(row, change) : row))
  client.setQueriesData<{ items: Row[] }>({ queryKey: [change.topic, 'top'] }, (page) =>
    page?.items.some(isChangedRow)
      ? { ...page, items: page.items.map((row) => (isChangedRow(row) ? merge(row, change) : row)) }
      : page,
  )
}

/** Limits calls to one per period and key. The first call is immediate, and the last one is never dropped. */
export function throttled<K>(call: (key: K) => void, period: number): (key: K) => void {
  const last = new Map<K, number>()
  const timers = new Map<K, ReturnType<typeof setTimeout>>()
  return (key) => {
    if (timers.has(key)) return
    const wait = Math.max(0, (last.get(key) ?? -Infinity) + period - Date.now())
    timers.set(
      key,
      setTimeout(() => {
        timers.delete(key)
        last.set(key, Date.now())
        call(key)
      }, wait),
    )
  }
}
