import type { Approval } from '../../api/types'
import type { Column } from '../../components/list/column'
import { Ago } from '../../components/page/Ago'
import { StateBadge } from '../../components/status/StateBadge'
import { approvalStates, lookOf } from '../../components/status/states'
import { approvalReason } from '../../text/deletions'

export function ApprovalBadge({ approval }: { approval: Approval }) {
  return <StateBadge look={lookOf(approvalStates, approval.status)} />
}

/** Returns the name in an actor such as "user:ada". */
export function actorName(by: string): string {
  return by.replace(/^user:/, '')
}

/** Returns the name of the object that a request is about, or its id. */
export function subject(approval: Approval): string {
  return approval.object.name || approval.object.id
}

/** The columns of the list of approvals. */
export const approvalColumns: Column<Approval>[] = [
  {
    id: 'status',
    title: 'Status',
    width: '112px',
    sort: 'status',
    cell: (approval) => <ApprovalBadge approval={approval} />,
  },
  {
    id: 'by',
    title: 'Requested by',
    width: 'minmax(100px, 1fr)',
    sort: 'by',
    cell: (approval) => actorName(approval.by),
  },
  { id: 'object', title: 'Object', width: 'minmax(120px, 1fr)', cell: (approval) => subject(approval) },
  { id: 'reason', title: 'Reason', essential: true, width: 'minmax(220px, 3fr)', cell: approvalReason },
  {
    id: 'decided',
    title: 'Decided by',
    width: 'minmax(100px, 1fr)',
    cell: (approval) => (approval.decided_by ? actorName(approval.decided_by) : <span className="cell-muted">–</span>),
  },
  {
    id: 'created',
    title: 'Requested',
    width: '92px',
    sort: 'created_at',
    cell: (approval) => (
      <span className="cell-muted cell-number">
        <Ago at={approval.created_at} />
      </span>
    ),
  },
]

/** Card layout for narrow screens. */
export function ApprovalCard({ approval }: { approval: Approval }) {
  return (
    <>
      <span className="card-name">{subject(approval)}</span>
      <span>
        <ApprovalBadge approval={approval} />
      </span>
      <span className="card-note">{approvalReason(approval)}</span>
      <span className="card-side">
        <Ago at={approval.created_at} />
      </span>
    </>
  )
}
