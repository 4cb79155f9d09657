import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect } from 'react'
import { api, unwrap } from '../../api/client'
import { live } from '../../api/live'
import type { Backup, Task } from '../../api/types'
import { useSchedules } from '../../components/form/names'
import { isActive } from '../../components/runs/run'
import { isRemote } from '../../components/sesam/origin'

const lastBackupKey = (task: string | undefined) => ['backups', 'last', task] as const

/** Returns the latest backup of a task, or null if it has none. useLastBackupUpdates keeps it up to date. */
export function useLastBackup({ id }: Pick<Task, 'id'>): Backup | null | undefined {
  const query = { task: [id], sort: '-created_at', limit: 1 }
  return useQuery({
    queryKey: lastBackupKey(id),
    queryFn: async () => (await unwrap(api.GET('/v1/backups', { params: { query } }))).items[0] ?? null,
    staleTime: 300_000,
    // The event stream does not report the end of runs that a SEP sesam server started itself.
    refetchInterval: ({ state }) => (state.data && isRemote(state.data) && isActive(state.data.status) ? 5000 : false),
  }).data
}

/** Whether the backup `after` replaces `before` as the latest backup of a task. */
export function replacesLatest(before: Backup | null | undefined, after: Backup): boolean {
  return !before || after.id === before.id || after.created_at > before.created_at
}

/** Updates the latest backups of tasks from the event stream. */
export function useLastBackupUpdates() {
  const client = useQueryClient()
  useEffect(
    () =>
      live.onChanges((batch) => {
        for (const change of batch) {
          if (change.topic !== 'backups' || change.kind !== 'changed') continue
          const backup = change.object as Backup
          client.setQueryData<Backup | null>(lastBackupKey(backup.task_id), (was) =>
            was !== undefined && replacesLatest(was, backup) ? backup : was,
          )
        }
      }),
    [client],
  )
}

/** Returns the time of a task's next run. */
export function useNextRun(task: Task): string | null | undefined {
  const schedules = useSchedules(task.origin).data?.items
  if (!isRemote(task)) return task.next_at
  if (!task.schedule || !task.enabled) return null

  return schedules?.find((schedule) => schedule.name === task.schedule)?.next_at
}
