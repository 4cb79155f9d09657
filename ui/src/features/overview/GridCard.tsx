import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useCluster } from '../../api/session'
import type { Node } from '../../api/types'
import { tiers } from '../../components/nodes/roles'
import { Card } from '../../components/page/Card'
import { SimulationNote } from '../../components/sesam/OriginView'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, nodeLook, nodeStates, type StateLook, syncStates } from '../../components/status/states'
import { count } from '../../text/format'

/** The nodes of the grid by their role, those with problems first. */
export function GridCard() {
  return (
    <Card title="Grid" action={<Link to="/cluster">Show the cluster</Link>}>
      <dl className="grid-roles">
        {[{ role: 'cluster-manager', title: 'Managers' }, ...tiers].map(({ role, title }) => (
          <Role key={role} id={role} title={title} />
        ))}
      </dl>
      <SimulationNote />
    </Card>
  )
}

function Role({ id, title }: { id: string; title: string }) {
  const query = { role: [id], sort: 'status,name', limit: 5 }
  const { data, isError } = useQuery({
    queryKey: keys.top('nodes', query),
    queryFn: () => unwrap(api.GET('/v1/nodes', { params: { query } })),
  })
  if (!data?.total) return null

  return (
    <>
      <dt>{title}</dt>
      <dd>
        {isError ? 'not known' : data.items.map((node) => <NodeLink key={node.id} node={node} />)}
        {data.total > data.items.length && (
          <Link to="/nodes" search={{ role: id }}>
            {count(data.total - data.items.length)} more
          </Link>
        )}
      </dd>
    </>
  )
}

function NodeLink({ node }: { node: Node }) {
  const look = useLook(node)
  const word = look.word === nodeStates.online.word ? node.name : `${node.name}: ${look.word.toLowerCase()}`
  return (
    <Link to="/nodes" search={{ node: node.name }}>
      <StateBadge look={{ ...look, word }} title={node.reason} />
    </Link>
  )
}

function useLook(node: Node): StateLook {
  const { name, server } = node
  const leader = useCluster().data?.leader
  const sync = useQuery({
    queryKey: keys.top('sync', { node: name }),
    queryFn: () => unwrap(api.GET('/v1/sync', { params: { query: { q: name } } })),
    refetchInterval: 10_000, // the event stream does not report sync states
    enabled: Boolean(server),
  }).data?.items.find((row) => row.node === name)

  const look = nodeLook(node)
  if (look !== nodeStates.online) return look
  if (server) return lookOf(syncStates, sync?.status)
  return name === leader ? { ...nodeStates.online, word: 'Leader' } : nodeStates.online
}
