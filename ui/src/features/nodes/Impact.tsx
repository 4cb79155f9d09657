import { queryOptions, useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Node } from '../../api/types'
import { type Named } from '../../components/change/sendEach'
import { IconAlert, IconCheck, IconError, IconInfo } from '../../components/icons'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { plural } from '../../text/format'
import { consequences } from './impact'

const icons = { bad: IconError, warn: IconAlert, info: IconInfo }
const tones = { bad: 'red', warn: 'amber', info: 'blue' }
const maxShown = 12

/** Returns the query for what depends on a node, while some others are drained too. */
export function impactQuery(node: string, draining: string[] = []) {
  return queryOptions({
    queryKey: [...keys.one('nodes', node), 'impact', draining],
    queryFn: () => unwrap(api.GET('/v1/nodes/{node}/impact', { params: { path: { node }, query: { draining } } })),
    staleTime: 0,
    gcTime: 0,
    refetchInterval: ({ state }) => (state.data?.server ? 10_000 : false), // moves change it
  })
}

/** Names the tasks, copies and drills that have nowhere to go if all these nodes are drained. */
export function DrainObstacles({ nodes }: { nodes: Named[] }) {
  const draining = nodes.map(({ id }) => id)
  return nodes.map((node) => <ObstaclesOf key={node.id} node={node} draining={draining} />)
}

function ObstaclesOf({ node, draining }: { node: Named; draining: string[] }) {
  const impact = useQuery(impactQuery(node.id, draining)).data
  const { without_runner: stranded = [], losing_copy: clients, drill_tasks: tasks } = impact ?? {}
  const texts = [
    stranded.length > 0 && `Without ${node.name}, no node can back up ${briefly(stranded)}.`,
    clients &&
      `The drain of ${node.name} won’t end until you add a storage, or ask for fewer copies: ` +
        `no other storage can take the copies of ${briefly(clients)}.`,
    tasks && `The drills of ${tasks.join(', ')} will wait for ${node.name}. Choose another drill node for them.`,
  ]

  return texts
    .filter((text) => typeof text === 'string')
    .map((text) => (
      <p key={text} className="may-answer tone-amber">
        <IconAlert size={16} aria-hidden="true" /> {text}
      </p>
    ))
}

function briefly(names: string[]): string {
  return names.slice(0, maxShown).join(', ') + (names.length > maxShown ? ` and ${names.length - maxShown} more` : '')
}

/** Shows which backups would stop and which data would be lost if a node failed. */
export function ImpactOf({ node: { id: node } }: { node: Pick<Node, 'id'> }) {
  const impact = useQuery(impactQuery(node))
  if (impact.error) return <ErrorPanel problem={asProblem(impact.error)} onRetry={() => void impact.refetch()} />
  if (!impact.data) return <p className="cell-muted">Checking…</p>
  const found = consequences(impact.data)
  const clients = impact.data.clients.length
  return (
    <div className="impact">
      {found.length === 0 && !impact.data.server && (
        <p className="may-answer tone-green">
          <IconCheck size={16} aria-hidden="true" /> No backups stop, and no data is lost.
        </p>
      )}
      {found.map(({ severity, text, names }) => {
        const Icon = icons[severity]
        return (
          <div key={text} className={`may-answer tone-${tones[severity]}`}>
            <Icon size={16} aria-hidden="true" />
            <div>
              <b>{text}.</b> {briefly(names)}
            </div>
          </div>
        )
      })}
      {found.length === 0 && impact.data.server && <p className="cell-muted">No clients or savesets are known.</p>}
      {clients > 0 && !impact.data.server && (
        <p className="cell-muted">This node is assigned to {plural(clients, 'client')}.</p>
      )}
    </div>
  )
}
