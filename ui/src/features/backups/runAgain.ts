import { useQueryClient } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Backup } from '../../api/types'
import { runForEach } from '../../components/page/notify'
import { repeatable } from '../../components/runs/run'
import { plural } from '../../text/format'

/** Returns the backups that can be repeated, but only one of each task: its runs would all do the same. */
export function toRepeat(backups: Backup[]): Backup[] {
  const incomplete = backups.filter(({ status }) => repeatable(status))

  return [...new Map(incomplete.map((backup) => [backup.task || backup.id, backup])).values()]
}

/** Returns a function that repeats backups, and returns the ids of those that did not start. */
export function useRunAgain() {
  const queries = useQueryClient()

  return async (backups: Backup[]): Promise<string[]> => {
    const failed = await runForEach(
      backups.map(({ id }) => id),
      (n) => `${plural(n, 'backup')} started.`,
      (backup) => unwrap(api.POST('/v1/backups/{backup}/rerun', { params: { path: { backup } } })),
    )

    await queries.invalidateQueries({ queryKey: keys.all('backups') })
    return failed
  }
}
