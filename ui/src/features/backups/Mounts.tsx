import { useQueryClient } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Backup } from '../../api/types'
import { Action } from '../../components/page/Action'
import { notifyError, notifySuccess } from '../../components/page/notify'

/** Names the users who have mounted a backup, and offers to end their mounts. */
export function Mounts({ backup }: { backup: Backup }) {
  const queries = useQueryClient()
  const disabledReason = useDisabledReason('backups:delete')
  const users = [...new Set(backup.mounts?.map(({ user }) => user))]
  if (users.length === 0) return null

  const end = () => {
    unwrap(api.DELETE('/v1/backups/{backup}/mounts', { params: { path: { backup: backup.id } } })).then(
      async () => {
        await queries.invalidateQueries({ queryKey: keys.all('backups') })
        notifySuccess('Mounts ended.')
      },
      (thrown: unknown) => notifyError('Could not end the mounts', thrown),
    )
  }

  return (
    <div className="running">
      <p className="drawer-note">Mounted by {users.join(', ')}. It can’t be deleted meanwhile.</p>
      <div className="drawer-actions">
        <Action onClick={end} disabledReason={disabledReason}>
          End mounts
        </Action>
      </div>
    </div>
  )
}
