import { api, unwrap } from '../../api/client'
import { plural } from '../../text/format'
import { type Named, sendEach } from '../change/sendEach'

/** Enables or disables tasks. Returns the ids that failed. */
export function enableTasks(tasks: Named[], enabled: boolean): Promise<string[]> {
  return sendEach(
    tasks,
    (n) => `${plural(n, 'task')} ${enabled ? 'enabled' : 'disabled'}.`,
    (task) => unwrap(api.PATCH('/v1/tasks/{task}', { params: { path: { task } }, body: { enabled } })),
  )
}

/** Runs tasks immediately. SEP sesam servers run their own tasks. Returns the ids that failed. */
export function runTasks(tasks: Named[]): Promise<string[]> {
  return sendEach(
    tasks,
    (n) => `${plural(n, 'backup')} started.`,
    (task) => unwrap(api.POST('/v1/backups', { body: { task } })),
  )
}
