import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Approval } from '../../api/types'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Code, Details } from '../../components/page/Details'
import { approvalReason } from '../../text/deletions'
import { capitalise, dateTime } from '../../text/format'
import { ApprovalBadge, actorName, subject } from './columns'
import type { Verb } from './DecideDialog'
import { Effects } from './Effects'

interface Props {
  /** Id; "" when the drawer is closed. */
  approval: string
  onClose: () => void
  onDecide: (verb: Verb, approval: Approval) => void
}

/** Drawer with the details of one approval request. */
export function ApprovalDrawer({ approval, onClose, onDecide }: Props) {
  const query = useQuery({
    queryKey: keys.one('approvals', approval),
    queryFn: () => unwrap(api.GET('/v1/approvals/{approval}', { params: { path: { approval } } })),
    enabled: approval !== '',
  })
  return (
    <DetailsDrawer
      name={approval}
      query={query}
      size={500}
      onClose={onClose}
      title={(data) =>
        data && (
          <>
            {subject(data)} <ApprovalBadge approval={data} />
          </>
        )
      }
    >
      {(data) => <Body approval={data} onDecide={onDecide} />}
    </DetailsDrawer>
  )
}

/** Returns the manager's reason why the user can't decide on a request, as a sentence. */
function obstacleText(obstacle: string | undefined): string | undefined {
  return obstacle && `${capitalise(obstacle)}.`
}

function Body({ approval, onDecide }: { approval: Approval } & Pick<Props, 'onDecide'>) {
  return (
    <div className="drawer">
      {approval.status === 'pending' && !approval.cannot_deny && (
        <div className="drawer-actions">
          <Action
            color="danger"
            variant="filled"
            onClick={() => onDecide('grant', approval)}
            disabledReason={obstacleText(approval.cannot_grant)}
          >
            Grant…
          </Action>
          <Action onClick={() => onDecide('deny', approval)}>Deny…</Action>
        </div>
      )}
      <p className="drawer-reason">{capitalise(approvalReason(approval))}.</p>
      <Effects approval={approval} />
      {approval.cannot_grant && <p className="cell-muted">You can’t grant it: {approval.cannot_grant}.</p>}
      <Details rows={facts(approval)} />
    </div>
  )
}

function facts(approval: Approval): [string, ReactNode][] {
  const rows: [string, ReactNode][] = [
    ['Requested by', actorName(approval.by)],
    ['Requested', dateTime(approval.created_at)],
    ['Action', <code key="action">{approval.action}</code>],
    ['Object', <SubjectLink key="about" approval={approval} />],
  ]
  if (approval.status === 'pending') rows.push(['Expires', <Ago key="until" at={approval.expires_at} />])
  if (approval.decided_by)
    rows.push(['Decided by', actorName(approval.decided_by)], ['Decided', dateTime(approval.decided_at)])
  rows.push(['Approval ID', <Code key="id">{approval.id}</Code>])
  return rows
}

function SubjectLink({ approval }: { approval: Approval }) {
  const { kind, id } = approval.object
  if (kind === 'backups') {
    return (
      <Link to="/backups/$id" params={{ id }} className="plain-link">
        {subject(approval)}
      </Link>
    )
  }
  return <>{subject(approval)}</>
}
