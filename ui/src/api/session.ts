import { type QueryClient, useQuery, useSuspenseQuery } from '@tanstack/react-query'
import { useSyncExternalStore } from 'react'
import { api, connection, type Responder, unwrap } from './client'
import { keys } from './queries'
import type { Cluster, Stats } from './types'

/** Query for the logged-in user. */
export const meQuery = {
  queryKey: keys.me,
  queryFn: () => unwrap(api.GET('/v1/me')),
  staleTime: 60_000,
}

/** Returns the logged-in user. Only pages behind the login may use it. */
export function useMe() {
  return useSuspenseQuery(meQuery).data
}

/** Whether the list grants a right. The entry "*" grants all rights. */
export function hasRight(rights: string[], right: string): boolean {
  return rights.includes('*') || rights.includes(right)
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

const missingRight = 'You need the right'

/** Whether a reason of useDisabledReason will last. Buttons are then hidden instead of being disabled. */
export function lacksRight(reason: string | undefined): boolean {
  return reason?.startsWith(missingRight) ?? false
}

/** Returns why the user can't do something that requires the right, or undefined if the user can. */
export function useDisabledReason(right: string): string | undefined {
  const allowed = useRight(right)
  const cluster = useCluster()
  if (!allowed) return `${missingRight} ${right}.`
  if (cluster.data && !cluster.data.leader) return 'Read-only: the managers currently have no leader.'
  return undefined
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
