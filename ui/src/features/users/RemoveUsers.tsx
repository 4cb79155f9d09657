import { useQueryClient } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { User } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { notifyWarning, runForEach } from '../../components/page/notify'
import { plural } from '../../text/format'
import { unendedLines, unendedTitle } from './servers'
import { Unended } from './Unended'

interface Props {
  users: User[]
  onClose: () => void
  /** Called with the ids that could not be removed. */
  onDone: (failed: string[]) => void
}

/** Removes users permanently. */
export function RemoveUsers({ users, onClose, onDone }: Props) {
  const queries = useQueryClient()
  const singleUser = users.length === 1 ? users[0] : undefined
  const confirm = async () => {
    const failed = await runForEach(
      users.map((user) => user.id),
      (n) => `${plural(n, 'user')} removed.`,
      (user) => unwrap(api.DELETE('/v1/users/{user}', { params: { path: { user } } })),
    )
    notifyWarning(unendedTitle, unendedLines(users.filter(({ id }) => !failed.includes(id))))
    onDone(failed)
    await queries.invalidateQueries({ queryKey: ['users', 'list'] })
    void queries.invalidateQueries({ queryKey: keys.stats })
  }
  return (
    <ConfirmTyped
      opened={users.length > 0}
      onClose={onClose}
      title={singleUser ? `Remove ${singleUser.name}?` : `Remove ${plural(users.length, 'user')}?`}
      phrase={singleUser ? singleUser.name : `remove ${users.length}`}
      confirmLabel="Remove"
      onConfirm={confirm}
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
