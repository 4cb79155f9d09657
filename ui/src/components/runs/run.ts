import type { Backup, Progress } from '../../api/types'
import { bytes, dateAndMinute, dateTime, duration, span } from '../../text/format'

/** Whether a run is waiting or in progress. */
export function isActive(status: string): boolean {
  return ['queued', 'assigned', 'running', 'interrupted'].includes(status)
}

/**
 * Says what a run waits for: "Waiting: storage-2, which has the data of web-1, is offline (since 20
 * Dec 2026, 01:20:11)."
 */
export function waitText({ waits_for: reason }: Pick<Backup, 'waits_for'>): string | undefined {
  if (!reason) return undefined
  return `Waiting: ${reason.text}${reason.since ? ` (since ${dateTime(reason.since)})` : ''}.`
}

/** Whether a run ended incomplete and can be repeated. */
export function repeatable(status: string): boolean {
  return status === 'failed' || status === 'cancelled' || status === 'warning'
}

/** Whether a backup has stored data to browse and restore. */
export function isStored(status: string): boolean {
  return status === 'succeeded' || status === 'warning'
}

/** Returns a sentence about the condition of a backup, unless it is intact and has no flags. */
export function conditionText({ condition_text }: Backup): string | undefined {
  return condition_text && `This backup ${condition_text}.`
}

/** Returns the progress of a run between 0 and 1, or undefined while the total is unknown. */
export function fraction(progress: Progress | null | undefined): number | undefined {
  if (!progress) return undefined
  if (progress.total_bytes > 0) return Math.min(1, progress.bytes / progress.total_bytes)
  if (progress.total_files > 0) return Math.min(1, progress.files / progress.total_files)
  return undefined
}

/** Describes the progress as far as it is known: "62 %, 18 min left". */
export function progressText(progress: Progress | null | undefined): string {
  if (progress?.phase === 'waiting') return `Waiting: ${progress.item}`
  const done = fraction(progress)
  const left = (progress?.eta_seconds ?? 0) * 1000
  const parts = []
  if (done !== undefined) parts.push(`${Math.min(99, Math.floor(done * 100))} %`)
  if (left > 0) parts.push(`${span(left)} left`)
  if (parts.length === 0 && progress) parts.push(progress.bytes > 0 ? bytes(progress.bytes) : progress.phase)
  return parts.join(', ')
}

/** Returns how long a run took, or has taken so far. */
export function runDuration(backup: Pick<Backup, 'started_at' | 'finished_at' | 'status'>, now: number): string {
  if (!backup.started_at) return '–'
  const end = backup.finished_at ? Date.parse(backup.finished_at) : isActive(backup.status) ? now : Number.NaN
  return Number.isNaN(end) ? '–' : duration(end - Date.parse(backup.started_at))
}

/** Returns the title of a backup. */
export function titleOf(backup: Pick<Backup, 'task' | 'client' | 'taken_at'>): string {
  return backup.task || `${backup.client} (${backup.taken_at ? 'imported' : 'no task'})`
}

/** Returns the date by which people know a backup. */
export function dateOf(backup: Pick<Backup, 'taken_at' | 'started_at' | 'created_at'>): string {
  const at = Date.parse(backup.taken_at ?? backup.started_at ?? backup.created_at)
  return Number.isNaN(at) ? '–' : dateAndMinute(at)
}
