import { queryOptions, useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { allPages } from '../../api/list'
import { type PageRequest } from '../../api/patch'
import { keys, type Noun, objectQuery } from '../../api/queries'
import { useRight } from '../../api/session'
import { type Page } from '../../api/types'
import type { Choice } from '../list/FilterBar'
import { clusterOrigin } from '../sesam/origin'

/** The largest page of the API. Only tasks and clients may be more. */
const query = { sort: 'name', limit: 1000 }

/** For the filters of lists, whose search field finds the others. */
const firstOptions = { limit: 200 }

/** Forms offer only objects of the cluster, since it can't use those of SEP sesam servers. */
const clusterObjectsQuery = { ...query, origin: [clusterOrigin] }

/** Names of the cluster's own objects, or also of those on SEP sesam servers, for filters. */
type Scope = 'cluster' | 'all'

/** Returns each name once, since several servers may use the same one. */
function choices(items: { name: string }[] | undefined): Choice[] {
  return [...new Set(items?.map(({ name }) => name))].map((name) => ({ value: name, label: name }))
}

/** Returns the query for all objects of a choice. Events don't repeat it, because there may be thousands. */
function choiceQuery<T>(noun: Noun, read: (page: PageRequest & { sort: string }) => Promise<Page<T>>) {
  return queryOptions({
    queryKey: [noun, 'all'],
    queryFn: () => allPages((page) => read({ ...page, sort: 'name' })),
  })
}

/** The query for all tasks, also those of SEP sesam servers. */
export const allTasks = choiceQuery('tasks', (query) => unwrap(api.GET('/v1/tasks', { params: { query } })))

/** The same for clients. */
export const allClients = choiceQuery('clients', (query) => unwrap(api.GET('/v1/clients', { params: { query } })))

/** Returns the first tasks. */
export function useTasks(scope: Scope = 'all') {
  const filter = { ...(scope === 'all' ? query : clusterObjectsQuery), ...firstOptions }
  return useQuery({
    queryKey: keys.top('tasks', filter),
    queryFn: () => unwrap(api.GET('/v1/tasks', { params: { query: filter } })),
    staleTime: 30_000,
    enabled: useRight('data:read'),
  })
}

export function useTaskNames(scope: Scope = 'cluster'): Choice[] {
  return choices(useTasks(scope).data?.items)
}

/** Returns the first clients. */
export function useClients(scope: Scope) {
  const filter = { ...(scope === 'all' ? query : clusterObjectsQuery), ...firstOptions }
  return useQuery({
    queryKey: keys.top('clients', filter),
    queryFn: () => unwrap(api.GET('/v1/clients', { params: { query: filter } })),
    staleTime: 30_000,
    enabled: useRight('data:read'),
  })
}

export function useClientNames(scope: Scope = 'cluster'): Choice[] {
  return choices(useClients(scope).data?.items)
}

/**
 * Returns the schedules of the cluster or of a SEP sesam server. They are polled because their next
 * runs change over time.
 */
export function useSchedules(origin = clusterOrigin) {
  const filter = { ...query, origin: [origin] }
  return useQuery({
    queryKey: keys.top('schedules', filter),
    queryFn: () => unwrap(api.GET('/v1/schedules', { params: { query: filter } })),
    refetchInterval: 60_000,
  })
}

export function useScheduleNames(): Choice[] {
  return choices(useSchedules().data?.items)
}

/** The managers know the times of these schedules. Each is created with the first task that uses it. */
export const standardSchedules = ['hourly', 'nightly', 'weekly']

/** Returns the schedules that a task can get. */
export function withStandardSchedules(existing: string[]): string[] {
  return [...new Set([...standardSchedules, ...existing])]
}

/** Returns the names of the cluster's repositories. */
export function useRepositoryNames(): Choice[] {
  const found = useQuery({
    queryKey: keys.top('repositories', clusterObjectsQuery),
    queryFn: () => unwrap(api.GET('/v1/repositories', { params: { query: clusterObjectsQuery } })),
    staleTime: 30_000,
  })
  return choices(found.data?.items)
}

/** Returns the nodes with one of the roles, or all nodes. */
export function useNodesOf(...role: string[]) {
  const filter = { ...query, role }
  return useQuery({
    queryKey: keys.top('nodes', filter),
    queryFn: () => unwrap(api.GET('/v1/nodes', { params: { query: filter } })),
    staleTime: 30_000,
  })
}

/** Returns the nodes that run backups and restores. */
export function useBackupManagers() {
  return useNodesOf('backup-manager')
}

/** Returns the nodes that store data. */
export function useStorages() {
  return useNodesOf('backup-storage')
}

/** Returns the agents that can connect to SEP sesam servers. The servers have the same role and are excluded. */
export function useSesamAgents(): Choice[] {
  return choices(useNodesOf('sesam-server').data?.items.filter((node) => !node.server))
}

/** Returns the names of the SEP sesam servers. */
export function useServerNames(): Choice[] {
  return choices(useNodesOf('sesam-server').data?.items.filter((node) => node.server))
}

/** Returns the names of the servers that "bcm dev" simulates. */
export function useSimulatedServers(): string[] {
  const servers = useNodesOf('sesam-server').data?.items ?? []
  return servers.filter(({ labels }) => labels?.simulated).map(({ name }) => name)
}

export function useNodeNames(): Choice[] {
  return choices(useBackupManagers().data?.items)
}

export function useStorageNames(): Choice[] {
  return choices(useStorages().data?.items)
}

/** Returns the names of the cluster's users. */
export function useUserNames(): Choice[] {
  const users = useQuery({
    queryKey: keys.top('users', clusterObjectsQuery),
    queryFn: () => unwrap(api.GET('/v1/users', { params: { query: clusterObjectsQuery } })),
    staleTime: 60_000,
  })
  return choices(users.data?.items)
}

/** Returns the names of the cluster's groups. */
export function useGroupNames(): Choice[] {
  const groups = useQuery({
    queryKey: keys.top('groups', clusterObjectsQuery),
    queryFn: () => unwrap(api.GET('/v1/groups', { params: { query: clusterObjectsQuery } })),
    staleTime: 60_000,
  })
  return choices(groups.data?.items)
}

/** Returns the query for a client, by its name or ID. */
export function clientQuery(ref: string) {
  return objectQuery('clients', ref, (client) =>
    unwrap(api.GET('/v1/clients/{client}', { params: { path: { client } } })),
  )
}
