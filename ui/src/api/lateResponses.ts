import type { Query, QueryClient, QueryKey } from '@tanstack/react-query'
import type { Change } from './live'

/** Whether only events update the query after its response. Long lists repeat the changes themselves. */
function reliesOnEvents({ queryKey: [, kind], state }: Query): boolean {
  return kind === 'one' || kind === 'last' || (kind === 'top' && state.data === undefined)
}

/**
 * Repeats the requests that were in flight when a change arrived. Their responses may be older than the change, and
 * would show a finished backup as running for good. Call onChanges for each batch, and stop at the end.
 */
export function repeatLateRequests(client: QueryClient) {
  const cache = client.getQueryCache()
  const late = new Set<Query>()

  const onChanges = (batch: Change[]) => {
    const topics = new Set(batch.filter((change) => change.kind !== 'progress').map((change) => change.topic))
    for (const topic of topics) {
      const inFlight = cache.findAll({ queryKey: [topic], fetchStatus: 'fetching', predicate: reliesOnEvents })
      for (const query of inFlight) late.add(query)
    }
  }

  /** Refetches queries after their requests in flight. If each change cancelled those, a slow one would never end. */
  const refetch = (queryKey: QueryKey) => {
    for (const query of cache.findAll({ queryKey, fetchStatus: 'fetching' })) late.add(query)
    void client.invalidateQueries({ queryKey }, { cancelRefetch: false })
  }

  const stop = cache.subscribe(({ query }) => {
    if (query.state.fetchStatus !== 'idle' || !late.delete(query)) return
    // The query must finish its own fetch before it can begin the next one.
    setTimeout(() => void client.invalidateQueries({ queryKey: query.queryKey, exact: true }, { cancelRefetch: false }))
  })

  return { onChanges, refetch, stop }
}
