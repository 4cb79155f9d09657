import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Backup } from '../../api/types'
import { Action } from '../../components/page/Action'
import { notifySuccess } from '../../components/page/notify'

/** Names the users who have mounted a backup, and offers to end their mounts. */
export function Mounts({ backup }: { backup: Backup }) {
  const disabledReason = useDisabledReason('backups:delete')
  const users = [...new Set(backup.mounts?.map(({ user }) => user))]
  if (users.length === 0) return null

  const end = async () => {
    await unwrap(api.DELETE('/v1/backups/{backup}/mounts', { params: { path: { backup: backup.id } } }))
    notifySuccess('Mounts ended.')
  }

  return (
    <div className="running">
      <p className="drawer-note">Mounted by {users.join(', ')}. It can’t be deleted meanwhile.</p>
      <div className="drawer-actions">
        <Action send={end} disabledReason={disabledReason}>
          End mounts
        </Action>
      </div>
    </div>
  )
}
