import { api, unwrap } from '../../api/client'
import type { Approval, Schemas } from '../../api/types'
import { sendEach } from '../../components/change/sendEach'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { notifyDeletions } from '../../components/page/notify'
import { approvalReason } from '../../text/deletions'
import { plural } from '../../text/format'
import { actorName, subject } from './columns'
import { Effects } from './Effects'

export type Verb = 'grant' | 'deny'

interface Props {
  verb: Verb
  /** The requests to decide. The dialog is open while there are any. */
  approvals: Approval[]
  onClose: () => void
  /** Called with the ids that could not be decided. */
  onDone: (failed: string[]) => void
}

const decisionLabels = { grant: { title: 'Grant', past: 'granted' }, deny: { title: 'Deny', past: 'denied' } }

/** Grants or denies approval requests. Granting makes the changes immediately. */
export function DecideDialog({ verb, approvals, onClose, onDone }: Props) {
  const { title, past } = decisionLabels[verb]
  const confirm = async () => {
    const deletes: Schemas['Deletion'][] = []
    const failed = await sendEach(
      approvals.map((approval) => ({ id: approval.id, name: subject(approval) })),
      (n) => `${plural(n, 'request')} ${past}.`,
      async (approval) => {
        const params = { params: { path: { approval } } }
        const decided = await unwrap(
          verb === 'grant'
            ? api.POST('/v1/approvals/{approval}/grant', params)
            : api.POST('/v1/approvals/{approval}/deny', params),
        )
        deletes.push(...(decided.deletes ?? []))
      },
    )
    notifyDeletions(deletes)
    onDone(failed)
  }
  return (
    <ConfirmTyped
      opened={approvals.length > 0}
      onClose={onClose}
      title={`${title} ${plural(approvals.length, 'request')}?`}
      confirmLabel={title}
      onConfirm={confirm}
    >
      <ul>
        {approvals.map((approval) => (
          <li key={approval.id}>
            <b>{subject(approval)}</b>, by {actorName(approval.by)}: {approvalReason(approval)}
            {verb === 'grant' && <Effects approval={approval} />}
          </li>
        ))}
      </ul>
      {verb === 'grant' && <p>The changes are made immediately, on behalf of the users who requested them.</p>}
    </ConfirmTyped>
  )
}
