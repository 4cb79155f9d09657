import type { Backup } from '../../api/types'
import { bytes, dateTime, plural } from '../../text/format'
import { isRemote } from '../sesam/origin'
import { Progress } from '../status/Meter'
import { StateBadge } from '../status/StateBadge'
import { backupLook } from '../status/states'
import { conditionText, fraction, isActive, progressText, titleOf, waitText } from './run'
import './job.css'

export function RunBadge({ backup }: { backup: Backup }) {
  return (
    <StateBadge
      look={backupLook(backup)}
      title={conditionText(backup) ?? waitText(backup) ?? (backup.error || undefined)}
    />
  )
}

/** Says what is wrong with a backup, if anything. */
export function ConditionNote({ backup }: { backup: Backup }) {
  const text = conditionText(backup)
  return text && <p className={backup.usable ? 'drawer-reason' : 'backup-error'}>{text}</p>
}

/** The progress of a running backup, or the size of a completed one. */
export function Result({ backup }: { backup: Backup }) {
  if (backup.status === 'running') {
    return (
      <span className="cell-progress">
        <Progress label={`Progress of ${titleOf(backup)}`} value={fraction(backup.progress)} />
        {progressText(backup.progress) || 'Starting'}
      </span>
    )
  }
  if (isActive(backup.status)) return <span className="cell-muted">{waitText(backup) ?? '–'}</span>
  if (backup.restore && backup.bin_until)
    return <span className="cell-muted">Undo backup, in the bin until {dateTime(backup.bin_until)}</span>
  if (backup.bin_until) return <span className="cell-muted">In the bin until {dateTime(backup.bin_until)}</span>
  if (backup.drill_error) return <span className="cell-error">Drill: {backup.drill_error}</span>
  if (backup.error)
    return (
      <span className={backup.status === 'warning' ? 'cell-caution' : 'cell-error'} title={backup.error}>
        {backup.error}
      </span>
    )
  if (backup.stats.bytes === undefined || backup.status === 'deleted') return <span className="cell-muted">–</span>
  return (
    <span className="cell-number">
      {bytes(backup.stats.bytes)}
      {!isRemote(backup) && `, ${plural(backup.stats.files ?? 0, 'file')}, ${bytes(backup.stats.new_bytes ?? 0)} new`}
    </span>
  )
}
