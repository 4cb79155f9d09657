import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Node } from '../../api/types'
import { IconAlert, IconCheck, IconError, IconInfo } from '../../components/icons'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { plural } from '../../text/format'
import { consequences } from './impact'

const icons = { bad: IconError, warn: IconAlert, info: IconInfo }
const tones = { bad: 'red', warn: 'amber', info: 'blue' }
const maxShown = 12

function useImpact(node: string) {
  const cannotReadData = useDisabledReason('data:read')
  const impact = useQuery({
    queryKey: [...keys.one('nodes', node), 'impact'],
    queryFn: () => unwrap(api.GET('/v1/nodes/{node}/impact', { params: { path: { node } } })),
    enabled: cannotReadData === undefined,
    staleTime: 0,
    refetchInterval: ({ state }) => (state.data?.server ? 10_000 : false), // moves change it
  })
  return { impact, cannotReadData }
}

/** Names the tasks whose drills don't move away from a draining node. */
export function WaitingDrills({ node }: { node: Pick<Node, 'id' | 'name'> }) {
  const tasks = useImpact(node.id).impact.data?.drill_tasks
  if (!tasks) return null
  return (
    <p className="may-answer tone-amber">
      <IconAlert size={16} aria-hidden="true" /> The drills of {tasks.join(', ')} will wait for {node.name}. Choose
      another drill node for them.
    </p>
  )
}

/** Shows which backups would stop and which data would be lost if a node failed. */
export function ImpactOf({ node: { id: node } }: { node: Pick<Node, 'id'> }) {
  const { impact, cannotReadData } = useImpact(node)
  if (cannotReadData !== undefined) return <p className="cell-muted">{cannotReadData}</p>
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
              <b>{text}.</b> {names.slice(0, maxShown).join(', ')}
              {names.length > maxShown && ` and ${names.length - maxShown} more`}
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
