import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Node } from '../../api/types'
import { bytes, plural } from '../../text/format'
import { useNodesOf } from '../form/names'

/** Returns the SEP sesam servers. */
export function useServers(): Node[] {
  return useNodesOf('sesam-server').data?.items.filter((node) => node.server) ?? []
}

/** Returns the servers whose clients and tasks the cluster may change. */
export function useManagedServers(): Node[] {
  return useServers().filter((node) => node.cluster_mode === 'managed')
}

/** Returns why the user can't change the clients and tasks of a server, or undefined. */
export function useCannotChange(server: string): string | undefined {
  const standalone = useServers().some((node) => node.name === server && node.cluster_mode === 'standalone')
  return useDisabledReason('data:write') ?? (standalone ? `The cluster doesn’t manage ${server}.` : undefined)
}

/** Returns the names of a server's objects of one kind. */
export function useObjectNames(node: string, kind: 'media-pool' | 'location' | 'schedule'): string[] {
  const params = { path: { node }, query: { kind: [kind], sort: 'name', limit: 1000 } }
  const { data } = useQuery({
    queryKey: keys.top('objects', params),
    queryFn: () => unwrap(api.GET('/v1/nodes/{node}/objects', { params })),
    enabled: node !== '',
  })
  return data?.items.map(({ name }) => name) ?? []
}

/** Describes the scheduled tasks of a server and the size of their full backups: "12 tasks, 3.0 TiB". */
export function loadText({ server }: Pick<Node, 'server'>): string {
  if (!server?.scheduled_tasks) return 'no tasks known'
  return plural(server.scheduled_tasks, 'task') + (server.full_bytes ? `, ${bytes(server.full_bytes)}` : '')
}

/** Returns a server as an option of a field, with its load. It is disabled if it can't take clients. */
export function serverOption(node: Node) {
  const obstacle = [node.status, node.mode].find((state) => !['online', 'degraded', 'active'].includes(state))
  return { value: node.name, label: `${node.name} (${obstacle ?? loadText(node)})`, disabled: obstacle !== undefined }
}
