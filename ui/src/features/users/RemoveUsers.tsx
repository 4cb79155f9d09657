import type { User } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { plural } from '../../text/format'
import { removeUsers } from './change'
import { Unended } from './Unended'

interface Props {
  users: User[]
  onClose: () => void
  /** Called with the ids that could not be removed. */
  onDone: (failed: string[]) => void
}

/** Removes users permanently. */
export function RemoveUsers({ users, onClose, onDone }: Props) {
  const singleUser = users.length === 1 ? users[0] : undefined
  return (
    <ConfirmTyped
      opened={users.length > 0}
      onClose={onClose}
      title={singleUser ? `Remove ${singleUser.name}?` : `Remove ${plural(users.length, 'user')}?`}
      phrase={singleUser ? singleUser.name : `remove ${users.length}`}
      confirmLabel="Remove"
      objects={singleUser ? undefined : users}
      onConfirm={() => removeUsers(users).then(onDone)}
    >
      <p>
        {singleUser ? 'The user' : 'These users'} will no longer be able to log in, and open sessions end immediately.
        The name can be used again. Past actions stay in the audit trail. To block access temporarily, disable the
        account instead.
      </p>
      <Unended users={users} />
    </ConfirmTyped>
  )
}
