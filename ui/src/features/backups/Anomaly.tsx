import { useQueryClient } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Backup } from '../../api/types'
import { Action } from '../../components/page/Action'
import { notifyError, notifySuccess } from '../../components/page/notify'

/** Warns about a backup that is much smaller than expected, and lets the user accept it. */
export function Anomaly({ backup }: { backup: Backup }) {
  const queries = useQueryClient()
  const disabledReason = useDisabledReason('data:write')
  if (!backup.anomaly) return null
  const accept = () => {
    unwrap(api.POST('/v1/backups/{backup}/accept', { params: { path: { backup: backup.id } } })).then(
      async () => {
        await queries.invalidateQueries({ queryKey: keys.all('backups') })
        notifySuccess('Backup accepted. Later backups are compared with it.')
      },
      (thrown: unknown) => notifyError('Could not accept the backup', thrown),
    )
  }
  return (
    <div className="running">
      <p className="drawer-note">
        This backup may be missing most of its data. Check its files. Until you accept it, all older backups of the task
        are kept.
      </p>
      <Action onClick={accept} disabledReason={disabledReason}>
        Accept backup
      </Action>
    </div>
  )
}
