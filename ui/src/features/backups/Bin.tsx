import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Backup, Schemas } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { BulkAction } from '../../components/list/BulkBar'
import { Action } from '../../components/page/Action'
import { notifyError, notifySuccess } from '../../components/page/notify'
import { bytes, dateTime, plural } from '../../text/format'

type Selection = Schemas['BinSelection']

function useUndelete(onDone?: () => void) {
  const queries = useQueryClient()
  return (body: Selection) => {
    unwrap(api.POST('/v1/bin/undelete', { body })).then(
      async ({ backups }) => {
        notifySuccess(`${plural(backups.length, 'backup')} undeleted. The retention applies again in 7 days.`)
        onDone?.()
        await queries.invalidateQueries({ queryKey: keys.all('backups') })
      },
      (thrown: unknown) => notifyError('Could not undelete', thrown),
    )
  }
}

/** Says that a backup is in the bin or has come out of it, and lets the user undelete it. */
export function BinNote({ backup }: { backup: Backup }) {
  const undelete = useUndelete()
  const disabledReason = useDisabledReason('data:write')
  const { id, task, change, deleted_by: by } = backup
  if (backup.spared_until)
    return (
      <p className="drawer-note">
        Undeleted. The retention spares it until {dateTime(backup.spared_until)}. To keep it longer, correct the
        retention of its task, or pin it.
      </p>
    )
  if (!backup.bin_until) return null
  if (backup.restore)
    return (
      <p className="drawer-note">
        It has the files that a restore has replaced or removed. Until {dateTime(backup.bin_until)}, you can{' '}
        <Link to="/restores" search={{ job: backup.restore }} className="plain-link">
          undo that restore
        </Link>
        .
      </p>
    )

  return (
    <>
      <p className="drawer-note">
        Deleted by {by?.startsWith('user:') ? by.replace('user:', '') : 'the retention'}. It stays in the bin until{' '}
        {dateTime(backup.bin_until)}.
      </p>
      <div className="drawer-actions">
        <Action variant="filled" onClick={() => undelete({ backups: [id] })} disabledReason={disabledReason}>
          Undelete
        </Action>
        {task && (
          <Action onClick={() => undelete({ task })} disabledReason={disabledReason}>
            Undelete all of this task
          </Action>
        )}
        {change && (
          <Action onClick={() => undelete({ change })} disabledReason={disabledReason}>
            Undelete all of this change
          </Action>
        )}
      </div>
    </>
  )
}

/** The actions for those of the selected backups that are in the bin. */
export function BinActions({ chosen, onDone }: { chosen: Backup[]; onDone: () => void }) {
  const undelete = useUndelete(onDone)
  const [emptying, setEmptying] = useState(false)
  const cannotUndelete = useDisabledReason('data:write')
  const cannotDelete = useDisabledReason('backups:delete')
  const backups = chosen.filter((backup) => backup.bin_until).map(({ id }) => id)
  const deleted = chosen.filter((backup) => backup.bin_until && !backup.restore).map(({ id }) => id)
  if (backups.length === 0) return null

  return (
    <>
      <BulkAction
        onClick={() => undelete({ backups: deleted })}
        disabledReason={deleted.length === 0 ? 'An undo backup can’t be undeleted; undo its restore.' : cannotUndelete}
      >
        Undelete
      </BulkAction>
      <BulkAction danger onClick={() => setEmptying(true)} disabledReason={cannotDelete}>
        Delete for good
      </BulkAction>
      {emptying && <EmptyDialog backups={backups} onClose={() => setEmptying(false)} onDone={onDone} />}
    </>
  )
}

function EmptyDialog({ backups, onClose, onDone }: { backups: string[]; onClose: () => void; onDone: () => void }) {
  const queries = useQueryClient()
  const empty = (body: Selection) => unwrap(api.POST('/v1/bin/empty', { body })) as Promise<Schemas['BinResult']>
  const preview = useQuery({ queryKey: ['bin', backups], queryFn: () => empty({ backups, dry_run: true }) }).data
  const confirm = async () => {
    await empty({ backups })
    notifySuccess(`${plural(backups.length, 'backup')} deleted for good.`)
    onDone()
    await queries.invalidateQueries({ queryKey: keys.all('backups') })
  }
  return (
    <ConfirmTyped
      opened
      onClose={onClose}
      title={`Delete ${plural(backups.length, 'backup')} for good?`}
      phrase={`delete ${backups.length}`}
      confirmLabel="Delete for good"
      onConfirm={confirm}
    >
      <p>This can’t be undone. {preview && `The prunes of the next days free about ${bytes(preview.bytes)}.`}</p>
    </ConfirmTyped>
  )
}
