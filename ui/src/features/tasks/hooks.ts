import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect } from 'react'
import { api, unwrap } from '../../api/client'
import { live } from '../../api/live'
import { keys } from '../../api/queries'
import type { Backup, Task } from '../../api/types'
import { useSchedules } from '../../components/form/names'
import { runForEach } from '../../components/page/notify'
import { isActive } from '../../components/runs/run'
import { isRemote } from '../../components/sesam/origin'
import { plural } from '../../text/format'

const lastBackupKey = ({ task, origin }: Pick<Backup, 'task' | 'origin'>) => ['backups', 'last', origin, task] as const

/** Returns the latest backup of a task, or null if it has none. useLastBackupUpdates keeps it up to date. */
export function useLastBackup({ name, origin }: Pick<Task, 'name' | 'origin'>): Backup | null | undefined {
  const query = { task: [name], origin: [origin], sort: '-created_at', limit: 1 }
  return useQuery({
    queryKey: lastBackupKey({ task: name, origin }),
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
          client.setQueryData<Backup | null>(lastBackupKey(backup), (was) =>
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
  if (!task.schedule || !task.enabled) return null
  return schedules?.find((schedule) => schedule.name === task.schedule)?.next_at
}

/** Enables or disables tasks. Returns the ids that failed. */
export function useSetEnabled() {
  const client = useQueryClient()
  return async (tasks: Task[], enabled: boolean): Promise<string[]> => {
    const ids = tasks.filter((task) => task.enabled !== enabled).map((task) => task.id)
    const failed = await runForEach(
      ids,
      (n) => `${plural(n, 'task')} ${enabled ? 'enabled' : 'disabled'}.`,
      (task) => unwrap(api.PATCH('/v1/tasks/{task}', { params: { path: { task } }, body: { enabled } })),
    )
    await client.invalidateQueries({ queryKey: keys.all('tasks') })
    return failed
  }
}

/** Runs tasks immediately. SEP sesam servers run their own tasks. Returns the ids that failed. */
export function useRun() {
  const client = useQueryClient()
  return async (tasks: string[]): Promise<string[]> => {
    const failed = await runForEach(
      tasks,
      (n) => `${plural(n, 'backup')} started.`,
      (task) => unwrap(api.POST('/v1/backups', { body: { task } })),
    )
    await client.invalidateQueries({ queryKey: keys.all('backups') })
    return failed
  }
}
