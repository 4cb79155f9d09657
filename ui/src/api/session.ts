import { type QueryClient, useQuery, useQueryClient, useSuspenseQuery } from '@tanstack/react-query'
import { useEffect, useRef, useSyncExternalStore } from 'react'
import { api, connection, type Responder, unwrap } from './client'
import { live } from './live'
import { keys } from './queries'
import { hasRight, missingRightText } from './rights'
import type { Cluster, Stats } from './types'

/** Query for the logged-in user. */
export const meQuery = {
  queryKey: keys.me,
  queryFn: async () => {
    const me = await unwrap(api.GET('/v1/me'))
    connection.rights = me.rights
    return me
  },
  staleTime: 60_000,
}

/** Keeps the console in line with the rights of the user, which an administrator may change at any time. */
export function useChangingRights(): string[] {
  const queries = useQueryClient()
  const { data, refetch } = useSuspenseQuery({ ...meQuery, refetchInterval: 15_000 })
  const { rights } = data

  // The manager ends the event stream when the user loses a right that it needs.
  useEffect(() => live.onState(() => live.getState().phase === 'reconnecting' && void refetch()), [refetch])

  const known = useRef(rights)
  useEffect(() => {
    if (known.current !== rights) void queries.resetQueries({ predicate: ({ queryKey }) => queryKey[0] !== keys.me[0] })
    known.current = rights
  }, [rights, queries])

  return rights
}

/** Returns the logged-in user. Only pages behind the login may use it. */
export function useMe() {
  return useSuspenseQuery(meQuery).data
}

/** Whether the user has a right. Queries that need a missing right are not sent. */
export function useRight(right: string): boolean {
  return hasRight(useMe().rights, right)
}

/** Statistics of the whole grid. They are also polled, in case the event stream is interrupted. */
export function useStats() {
  return useQuery<Stats>({
    queryKey: keys.stats,
    queryFn: () => unwrap(api.GET('/v1/stats')),
    refetchInterval: 30_000,
    enabled: useRight('cluster:read'),
  })
}

/** The current alerts. */
export function useAlerts() {
  return useQuery({
    queryKey: keys.all('alerts'),
    queryFn: () => unwrap(api.GET('/v1/alerts')),
    refetchInterval: 15_000,
  })
}

/** The state of the manager cluster. */
export function useCluster() {
  return useQuery<Cluster>({
    queryKey: keys.cluster,
    queryFn: () => unwrap(api.GET('/v1/cluster')),
    refetchInterval: 10_000,
    enabled: useRight('cluster:read'),
  })
}

/** Returns the manager that sent the latest response, and the leader it named. */
export function useResponder(): Responder {
  return useSyncExternalStore(connection.subscribe, () => connection.responder)
}

/** Ends the session on the server and clears the cache. */
export async function logout(client: QueryClient) {
  await unwrap(api.POST('/v1/logout'))
  client.clear()
}

/** Returns why the user can't do something that requires the right, or undefined if the user can. */
export function useDisabledReason(right: string): string | undefined {
  const allowed = useRight(right)
  const { stateAt } = useResponder()
  if (!allowed) return missingRightText(right)

  const needsLeader = !right.endsWith(':read')
  return needsLeader && stateAt !== undefined ? 'Read-only: the managers currently have no leader.' : undefined
}

/** The managers, for the topology and for links when this manager stops responding. */
export function useManagers() {
  const query = { role: ['cluster-manager'], sort: 'name', limit: 50 }
  return useQuery({
    queryKey: keys.top('nodes', query),
    queryFn: () => unwrap(api.GET('/v1/nodes', { params: { query } })),
    staleTime: 60_000,
    enabled: useRight('nodes:read'),
  })
}

/** Up to this many nodes are shown by name in the topology. */
const maxNamedNodes = 24

/** Returns all nodes if there are few enough to show each by name. */
export function useFewNodes(total: number | undefined) {
  const query = { sort: 'name', limit: maxNamedNodes }
  return useQuery({
    queryKey: keys.top('nodes', query),
    queryFn: () => unwrap(api.GET('/v1/nodes', { params: { query } })),
    enabled: total !== undefined && total <= maxNamedNodes,
  })
}
