import type { Node } from '../../api/types'
import type { Column } from '../../components/list/column'
import { labelColumn } from '../../components/list/labels'
import { roleIcon, roleList } from '../../components/nodes/roles'
import { Ago } from '../../components/page/Ago'
import { fullPercent, SpaceMeter, spaceText } from '../../components/status/SpaceMeter'
import { StateBadge } from '../../components/status/StateBadge'
import { nodeLook } from '../../components/status/states'
import { bytes, capitalise } from '../../text/format'

/** Time of the last contact with a node, or "now" while it is connected. */
export function LastSeen({ node }: { node: Node }) {
  if (node.status === 'online' || node.status === 'degraded') return <>now</>
  return <Ago at={node.last_seen} />
}

/** Names the mode of a node. An active SEP sesam server is either managed or standalone. */
export function modeText({ mode, cluster_mode }: Node): string {
  return capitalise(mode === 'active' ? (cluster_mode ?? mode) : mode)
}

function roleText(node: Node): string {
  return node.removable ? 'Removable disk' : roleList(node.roles)
}

/** The icon of a node's main role. */
export function NodeIcon({ node }: { node: Node }) {
  const Icon = roleIcon(node.roles)
  return <Icon size={16} stroke={1.6} aria-hidden="true" />
}

export function NodeBadge({ node }: { node: Node }) {
  return <StateBadge look={nodeLook(node)} title={node.reason || undefined} />
}

/** How full the disk of a storage is. */
export function CapacityCell({ node }: { node: Node }) {
  const { total = 0, used = 0, free = 0 } = node.capacity ?? {}
  if (node.capacity?.unlimited)
    return (
      <span className="cell-muted" title={`${bytes(used)} in a bucket`}>
        no limit
      </span>
    )
  if (total <= 0) return <span className="cell-muted">–</span>
  const space = { total, used, free }
  return (
    <span className="cell-meter" title={spaceText(space)}>
      <SpaceMeter space={space} />
      {fullPercent(space)}
    </span>
  )
}

/** The columns of the list of nodes. */
export const nodeColumns: Column<Node>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(150px, 1.5fr)',
    sort: 'name',
    cell: (node) => (
      <span className="cell-name">
        <NodeIcon node={node} />
        <span>{node.name}</span>
      </span>
    ),
  },
  { id: 'status', title: 'Status', width: '112px', sort: 'status', cell: (node) => <NodeBadge node={node} /> },
  { id: 'role', title: 'Role', width: 'minmax(140px, 1.3fr)', cell: (node) => roleText(node) },
  {
    id: 'mode',
    title: 'Mode',
    width: '92px',
    sort: 'mode',
    cell: (node) => <span className={node.mode === 'active' ? undefined : 'cell-muted'}>{modeText(node)}</span>,
  },
  {
    id: 'site',
    title: 'Site',
    width: 'minmax(80px, 0.8fr)',
    sort: 'site',
    cell: (node) => node.site || <span className="cell-muted">–</span>,
  },
  { id: 'capacity', title: 'Capacity', width: '108px', sort: 'used', cell: (node) => <CapacityCell node={node} /> },
  { id: 'version', title: 'Version', width: '76px', sort: 'version', cell: (node) => node.version || '–' },
  {
    id: 'last_seen',
    title: 'Last seen',
    essential: true,
    width: '92px',
    sort: 'last_seen',
    cell: (node) => (
      <span className="cell-muted cell-number">
        <LastSeen node={node} />
      </span>
    ),
  },
  {
    id: 'address',
    title: 'Address',
    width: 'minmax(130px, 1fr)',
    sort: 'address',
    cell: (node) => <span className="cell-mono">{node.address || '–'}</span>,
  },
  labelColumn,
]

/** Card layout for narrow screens. */
export function NodeCard({ node }: { node: Node }) {
  return (
    <>
      <span className="card-name">{node.name}</span>
      <span>
        <NodeBadge node={node} />
      </span>
      <span className="card-note">{[roleText(node), node.site].filter(Boolean).join(', ')}</span>
      <span className="card-side">
        <LastSeen node={node} />
      </span>
    </>
  )
}
