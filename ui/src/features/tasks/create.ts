import { api, unwrap } from '../../api/client'
import { asProblem, Problem } from '../../api/problem'
import type { Task } from '../../api/types'
import { notifyError } from '../../components/page/notify'
import { type Draft, hasTimedLimits, inputOf } from './draft'
import { missingSchedule } from './ScheduleField'

/**
 * Creates an object that the task needs. Others may have created it in the meantime. If its
 * name is invalid, the error belongs to the field of the form that has the name.
 */
async function createIfMissing(field: string, create: Promise<unknown>) {
  try {
    await create
  } catch (thrown) {
    const { status, message, code, requestId, fields } = asProblem(thrown)
    if (status === 409) return
    if (!fields.name) throw thrown
    throw new Problem(status, {
      detail: message,
      code,
      request_id: requestId,
      errors: [{ field, message: fields.name }],
    })
  }
}

/** Creates a standard schedule that a task is about to use for the first time. */
export async function ensureSchedule(name: string, schedules: readonly string[], key: string) {
  const body = missingSchedule(name, schedules)
  const headers = { 'Bcm-Request-Id': `${key}-schedule` }
  if (body) await createIfMissing('schedule', unwrap(api.POST('/v1/schedules', { body, headers })))
}

/**
 * Creates the client and the schedule if they are new, then the task, and starts the
 * first backup. The key makes repeated requests harmless. A copy also gets those settings of its original
 * that the form lacks.
 */
export async function createTask(
  draft: Draft & { secrets?: Record<string, string>; allowOverlap?: boolean },
  schedules: readonly string[],
  key: string,
  original?: Task,
): Promise<Task> {
  const headers = (step: string) => ({ 'Bcm-Request-Id': `${key}-${step}` })
  if (draft.new_client)
    await createIfMissing(
      'client',
      unwrap(api.POST('/v1/clients', { body: { name: draft.client }, headers: headers('client') })),
    )
  await ensureSchedule(draft.schedule, schedules, key)
  const body = { ...inputOf(draft), secrets: draft.secrets, ...(draft.allowOverlap && { allow_overlap: true }) }
  if (original) {
    const { level, command_timeout, bandwidth } = original
    Object.assign(body, { level, command_timeout }, hasTimedLimits(original) && { bandwidth })
  }
  const task = await unwrap(api.POST('/v1/tasks', { body, headers: headers('task') }))
  if (draft.run) {
    await unwrap(api.POST('/v1/backups', { body: { task: task.id }, headers: headers('backup') })).catch(
      (thrown: unknown) => notifyError(`Task ${task.name} was created, but its backup did not start`, thrown),
    )
  }
  return task
}
