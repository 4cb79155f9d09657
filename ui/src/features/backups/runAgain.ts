import { api, unwrap } from '../../api/client'
import type { Backup } from '../../api/types'
import { sendEach } from '../../components/change/sendEach'
import { repeatable } from '../../components/runs/run'
import { plural } from '../../text/format'
import { namedBackup } from './named'

/** Returns the backups that can be repeated, but only one of each task: its runs would all do the same. */
export function toRepeat(backups: Backup[]): Backup[] {
  const incomplete = backups.filter(({ status }) => repeatable(status))

  return [...new Map(incomplete.map((backup) => [backup.task_id ?? backup.id, backup])).values()]
}

/** Repeats backups, and returns the ids of those that did not start. */
export function runAgain(backups: Backup[]): Promise<string[]> {
  return sendEach(
    backups.map(namedBackup),
    (n) => `${plural(n, 'backup')} started.`,
    (backup) => unwrap(api.POST('/v1/backups/{backup}/rerun', { params: { path: { backup } } })),
  )
}
