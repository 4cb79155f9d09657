import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import type { Backup } from '../../api/types'
import { sendEach } from '../../components/change/sendEach'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { ObjectList } from '../../components/dialog/ObjectList'
import { isStored, titleOf } from '../../components/runs/run'
import { durationText, parseDuration } from '../../text/durations'
import { bytes, dateTime, plural } from '../../text/format'
import { useBackup } from './hooks'
import { namedBackup } from './named'
import { keptText } from './Protection'

interface Props {
  /** The selected backups. The dialog is open while there are any. */
  backups: Backup[]
  onClose: () => void
  /** Called with the ids that failed. */
  onDone: (failed: string[]) => void
}

/** Deletes backups with their data. */
export function DeleteDialog({ backups: chosen, onClose, onDone }: Props) {
  const kept = chosen.filter((backup) => keptText(backup, Date.now()))
  const backups = chosen.filter((backup) => !kept.includes(backup))
  const stored = backups.filter((backup) => isStored(backup.status))
  const size = stored.reduce((sum, backup) => sum + (backup.stats.bytes ?? 0), 0)
  const singleBackup = backups.length === 1 ? backups[0] : undefined
  const confirm = async () => {
    const failed = await sendEach(
      backups.map(namedBackup),
      (n) => `${plural(n, 'backup')} deleted.`,
      (backup) => unwrap(api.DELETE('/v1/backups/{backup}', { params: { path: { backup } } })),
    )
    onDone(failed)
  }
  return (
    <ConfirmTyped
      opened={chosen.length > 0}
      onClose={onClose}
      objects={backups.map(namedBackup)}
      disabled={backups.length === 0}
      title={
        singleBackup ? `Delete this backup of ${titleOf(singleBackup)}?` : `Delete ${plural(backups.length, 'backup')}?`
      }
      phrase={`delete ${backups.length}`}
      confirmLabel="Delete"
      onConfirm={confirm}
    >
      {stored.length > 0 ? (
        <p>
          This deletes {plural(stored.length, 'backup')} with {bytes(size)}. <BinPromise /> Other backups are not
          affected.
        </p>
      ) : (
        backups.length > 0 && <p>No data was stored. Only the record is deleted.</p>
      )}
      {kept.length > 0 && (
        <>
          <p>These stay, because they are pinned or on hold:</p>
          <ObjectList objects={kept.map(namedBackup)} />
        </>
      )}
      {stored.some((backup) => backup.covers) &&
        (singleBackup ? (
          <LostTimes id={singleBackup.id} />
        ) : (
          <p>The database may lose times to which it can be restored now.</p>
        ))}
    </ConfirmTyped>
  )
}

function LostTimes({ id }: { id: string }) {
  return useBackup(id).data?.only_covers?.map(({ from, to }) => (
    <p key={from} className="cell-warn">
      {`No other backup can restore the database to a time from ${dateTime(from)} to ${dateTime(to)}.`}
    </p>
  ))
}

/** Says whether a deletion can be undone, if the user may read the settings. */
function BinPromise() {
  const enabled = useRight('cluster:read')
  const { data } = useQuery({ queryKey: keys.all('settings'), queryFn: () => unwrap(api.GET('/v1/settings')), enabled })
  if (!data) return null

  const keep = data.bin?.keep ?? ''
  return parseDuration(keep) ? `You can undo that for ${durationText(keep)}.` : 'That can’t be undone.'
}

/** Cancels running backups. Their data is not kept. */
export function CancelDialog({ backups, onClose, onDone }: Props) {
  const confirm = async () => {
    const failed = await sendEach(
      backups.map(namedBackup),
      (n) => `Cancelling ${plural(n, 'run')}.`,
      (backup) => unwrap(api.POST('/v1/backups/{backup}/cancel', { params: { path: { backup } } })),
    )
    onDone(failed)
  }
  return (
    <ConfirmTyped
      opened={backups.length > 0}
      onClose={onClose}
      title={`Cancel ${plural(backups.length, 'run')}?`}
      confirmLabel={backups.length === 1 ? 'Cancel run' : 'Cancel runs'}
      cancelLabel="Keep running"
      objects={backups.map(namedBackup)}
      onConfirm={confirm}
    >
      <p>The backup stops and stores no data. Its task runs again as scheduled.</p>
    </ConfirmTyped>
  )
}
