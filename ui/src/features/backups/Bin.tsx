import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Backup, Schemas } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { BulkAction } from '../../components/list/BulkBar'
import { Action } from '../../components/page/Action'
import { notifySuccess } from '../../components/page/notify'
import { bytes, dateTime, plural } from '../../text/format'
import { namedBackup } from './named'

type BinSelection = Schemas['BinSelection']

async function undelete(body: BinSelection) {
  const { backups } = await unwrap(api.POST('/v1/bin/undelete', { body }))
  notifySuccess(`${plural(backups.length, 'backup')} undeleted. The retention applies again in 7 days.`)
}

/** Says that a backup is in the bin or has come out of it, and lets the user undelete it. */
export function BinNote({ backup }: { backup: Backup }) {
  const disabledReason = useDisabledReason('data:write')
  const { id, task_id: task, change, deleted_by: by } = backup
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
        <Action variant="filled" send={() => undelete({ backups: [id] })} disabledReason={disabledReason}>
          Undelete
        </Action>
        {task && (
          <Action send={() => undelete({ task })} disabledReason={disabledReason}>
            Undelete all of this task
          </Action>
        )}
        {change && (
          <Action send={() => undelete({ change })} disabledReason={disabledReason}>
            Undelete all of this change
          </Action>
        )}
      </div>
    </>
  )
}

/** The actions for those of the selected backups that are in the bin. */
export function BinActions({ chosen, onDone }: { chosen: Backup[]; onDone: () => void }) {
  const [emptying, setEmptying] = useState(false)
  const cannotUndelete = useDisabledReason('data:write')
  const cannotDelete = useDisabledReason('backups:delete')
  const backups = chosen.filter((backup) => backup.bin_until)
  const deleted = chosen.filter((backup) => backup.bin_until && !backup.restore).map(({ id }) => id)
  if (backups.length === 0) return null

  return (
    <>
      <BulkAction
        send={() => undelete({ backups: deleted }).then(onDone)}
        only={deleted}
        disabledReason={cannotUndelete}
      >
        Undelete
      </BulkAction>
      <BulkAction danger only={backups} onClick={() => setEmptying(true)} disabledReason={cannotDelete}>
        Delete for good
      </BulkAction>
      {emptying && <EmptyDialog chosen={backups} onClose={() => setEmptying(false)} onDone={onDone} />}
    </>
  )
}

function EmptyDialog({ chosen, onClose, onDone }: { chosen: Backup[]; onClose: () => void; onDone: () => void }) {
  const backups = chosen.map(({ id }) => id)
  const empty = (body: BinSelection) => unwrap(api.POST('/v1/bin/empty', { body })) as Promise<Schemas['BinResult']>
  const preview = useQuery({
    queryKey: ['bin', backups],
    queryFn: () => empty({ backups, dry_run: true }),
    staleTime: 'static',
    gcTime: 0,
  }).data
  const confirm = async () => {
    await empty({ backups })
    notifySuccess(`${plural(backups.length, 'backup')} deleted for good.`)
    onDone()
  }
  return (
    <ConfirmTyped
      opened
      onClose={onClose}
      title={`Delete ${plural(backups.length, 'backup')} for good?`}
      phrase={`delete ${backups.length}`}
      objects={chosen.map(namedBackup)}
      confirmLabel="Delete for good"
      onConfirm={confirm}
    >
      <p>This can’t be undone. {preview && `The prunes of the next days free about ${bytes(preview.bytes)}.`}</p>
    </ConfirmTyped>
  )
}
