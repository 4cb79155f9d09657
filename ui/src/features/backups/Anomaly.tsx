import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Backup } from '../../api/types'
import { pageOf } from '../../components/alerts/alerts'
import { TargetLink } from '../../components/alerts/TargetLink'
import { Action } from '../../components/page/Action'
import { notifySuccess } from '../../components/page/notify'
import { isRemote } from '../../components/sesam/origin'
import { plural } from '../../text/format'

function suspicionText({ screening }: Backup): string {
  if (screening?.rejected) return 'A user has rejected this backup or an earlier one.'
  if (!screening?.encrypted_files) return 'This backup has less than earlier ones. Check its files.'

  const examples = screening.examples.map(({ path }) => path).join(', ')
  return `Encryption seems to have changed ${plural(screening.encrypted_files, 'file')}, such as ${examples}.`
}

/** Warns about a backup that is suspicious or lacks something, and lets the user accept it. */
export function Anomaly({ backup }: { backup: Backup }) {
  const disabledReason = useDisabledReason('data:write')
  const omissions = backup.omissions ?? []
  const escapes = backup.escapes ?? []
  const isOpen = backup.anomaly || omissions.some(({ accepted }) => !accepted)
  if (backup.status === 'deleted' || (!isOpen && omissions.length + escapes.length === 0)) return null
  const accept = async () => {
    await unwrap(api.POST('/v1/backups/{backup}/accept', { params: { path: { backup: backup.id } } }))
    notifySuccess('Backup accepted. Later backups are compared with it.')
  }
  const lacking = omissions.map(({ path, entries, kind }) => {
    const what = entries ? `${plural(entries, 'item')} of ${path}` : path
    if (kind === 'silent_change') return `the earlier content of ${what}`
    return kind?.startsWith('torn_') ? `a consistent copy of ${what}` : what
  })

  return (
    <div className="running">
      {escapes.map(({ path, target, other_client }) => (
        <p className="drawer-note" key={path}>
          {path} leads to {target},{' '}
          {other_client ? 'where another client has its files' : 'outside of the client’s folders'}. Limited users get
          nothing of this backup until you add that folder to the client.
        </p>
      ))}
      {(isRemote(backup) ? backup.anomaly : backup.flags?.includes('suspicious')) && (
        <p className="drawer-note">
          {suspicionText(backup)} Until you accept it,{' '}
          {isRemote(backup) ? 'its client doesn’t count as protected' : 'all older backups of the task are kept'}.
        </p>
      )}
      {omissions.length > 0 && (
        <p className="drawer-note">
          It lacks {lacking.join(', ')}.{' '}
          {isOpen ? 'It doesn’t protect its client until you accept that.' : 'That was accepted.'}
        </p>
      )}
      {isOpen && (
        <div className="drawer-actions">
          {backup.good_backup && (
            <TargetLink to={pageOf({ kind: 'backups', id: backup.good_backup.id, name: backup.task })}>
              Restore from the last good backup
            </TargetLink>
          )}
          <Action send={accept} disabledReason={disabledReason}>
            Accept backup
          </Action>
        </div>
      )}
    </div>
  )
}
