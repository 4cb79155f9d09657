import { useQuery } from '@tanstack/react-query'
import { Link, Navigate } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { objectQuery } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Node } from '../../api/types'
import { BucketLink } from '../../components/buckets/BucketLink'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { HistoryView } from '../../components/history/HistoryView'
import { machineText } from '../../components/nodes/machine'
import { OldCopies } from '../../components/nodes/OldCopies'
import { roleList } from '../../components/nodes/roles'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { fullPercent, SpaceMeter, spaceText } from '../../components/status/SpaceMeter'
import { bytes, capitalise, dateTime, plural } from '../../text/format'
import { labelTexts } from '../../text/lines'
import { LastSeen, NodeBadge } from './columns'
import { Dispute } from './Dispute'
import { ImpactOf } from './Impact'
import { NodeEvents } from './NodeEvents'
import { removableFacts } from './removable'
import { SpaceParts } from './SpaceParts'

interface Props {
  /** Name or id of the node; "" when the drawer is closed. */
  node: string
  onClose: () => void
  onMode: (node: Node) => void
  onDrain: (node: Node) => void
  onRemove: (node: Node) => void
}

/** Drawer with the details of one node. A SEP sesam server opens as a page instead. */
export function NodeDrawer({ node, onClose, ...handlers }: Props) {
  const query = useQuery({
    ...objectQuery('nodes', node, (node) => unwrap(api.GET('/v1/nodes/{node}', { params: { path: { node } } }))),
    refetchInterval: 10_000, // the stream does not announce changes of old copies
  })
  if (query.data?.server) return <Navigate to="/servers/$name" params={{ name: query.data.name }} replace />

  return (
    <DetailsDrawer
      name={node}
      query={query}
      size={470}
      onClose={onClose}
      title={(data) => (
        <>
          {data?.name ?? node} {data && <NodeBadge node={data} />}
        </>
      )}
    >
      {(data) => <Body node={data} {...handlers} />}
    </DetailsDrawer>
  )
}

function Body({ node, onMode, onDrain, onRemove }: { node: Node } & Pick<Props, 'onMode' | 'onDrain' | 'onRemove'>) {
  const alreadyDrainingReason = node.mode === 'draining' ? 'Already draining.' : undefined
  const cannotWrite = useDisabledReason('nodes:write')
  const cannotChangeManagers = useDisabledReason('cluster:write')
  const disabledReason = cannotWrite ?? (node.roles.includes('cluster-manager') ? cannotChangeManagers : undefined)
  const isFixedStorage = node.roles.includes('backup-storage') && !node.removable
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action onClick={() => onMode(node)} disabledReason={disabledReason}>
          Change mode
        </Action>
        <Action onClick={() => onDrain(node)} disabledReason={disabledReason ?? alreadyDrainingReason}>
          Drain…
        </Action>
        <Action variant="subtle" color="danger" onClick={() => onRemove(node)} disabledReason={disabledReason}>
          Remove…
        </Action>
        {node.roles.some((role) => role === 'backup-manager' || role === 'backup-client') && (
          <Link to="/backups" search={{ node: node.name }} className="drawer-link">
            Backups
          </Link>
        )}
      </div>
      {node.reason && <p className="drawer-reason">{node.reason}</p>}
      <Dispute node={node} disabledReason={disabledReason} />
      {node.drained && <p className="drawer-note">Drained: nothing depends on this node any more.</p>}
      <Details rows={facts(node)} />
      {isFixedStorage && <SpaceParts node={node.name} />}
      <OldCopies all={node.old_copies} />
      {isFixedStorage && (
        <>
          <h2>History</h2>
          <HistoryView of={{ storage: node.id }} />
        </>
      )}
      <h2>If this node fails</h2>
      <ImpactOf node={node} />
      <h2>Recent events</h2>
      <NodeEvents node={node} limit={20} />
    </div>
  )
}

const gossipTexts: Record<string, string> = {
  alive: 'Alive: other nodes reach it',
  suspect: 'Suspect: it has missed a probe',
  failed: 'Failed: no other node reaches it',
  left: 'Left: it was shut down',
}

function facts(node: Node): [string, React.ReactNode][] {
  const rows: [string, React.ReactNode][] = [
    ['Role', roleList(node.roles)],
    ['Mode', capitalise(node.mode)],
    ['Site', node.site || '–'],
    ['Address', node.address ? <Code key="address">{node.address}</Code> : '–'],
    ['Node ID', <Code key="id">{node.id}</Code>],
    ['Version', node.version || '–'],
    ['Last seen', <LastSeen key="seen" node={node} />],
  ]
  if (node.removable) rows.unshift(...removableFacts(node.removable))
  if (node.machine) rows.push(['Machine', machineText(node.machine)])
  if (node.gossip) rows.push(['Gossip', gossipTexts[node.gossip] ?? node.gossip])
  if (!node.roles.includes('cluster-manager'))
    rows.push(['Running jobs', node.slots > 0 ? `${node.running}, at most ${node.slots}` : String(node.running)])
  rows.push([
    'Certificate',
    node.certificate_not_after ? `renewed automatically, valid until ${dateTime(node.certificate_not_after)}` : '–',
  ])
  const labels = labelTexts(node)
  if (labels.length > 0) rows.push(['Labels', labels.join(', ')])
  const { total = 0, used = 0, free = 0, full_in_days } = node.capacity ?? {}
  if (full_in_days !== undefined)
    rows.push(['Forecast', `full in about ${plural(full_in_days, 'day')} at the current rate`])
  if (node.capacity?.lost) rows.push(['Damage', `${plural(node.capacity.lost, 'blob')} damaged or missing`])
  if (node.bucket) rows.push(['Bucket', <BucketLink key="bucket" bucket={node.bucket} />])
  if (node.capacity?.unlimited) rows.push(['Capacity', `${bytes(used)} used, no limit`])
  if (total > 0) {
    const space = { total, used, free }
    rows.push([
      'Capacity',
      <span key="capacity" className="drawer-capacity">
        {fullPercent(space)} of {bytes(total)}: {spaceText(space)}
        <SpaceMeter space={space} />
      </span>,
    ])
  }
  return rows
}
