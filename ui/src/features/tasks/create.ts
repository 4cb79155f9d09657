import { api, unwrap } from '../../api/client'
import { asProblem, Problem } from '../../api/problem'
import type { Task } from '../../api/types'
import { type TaskInput } from '../../api/types'
import { notifyError } from '../../components/page/notify'
import { type Draft, hasTimedLimits, inputOf } from './draft'
import { missingSchedule } from './ScheduleField'

/**
 * Creates an object that the task needs, and returns undefined if others have done so in the meantime. If its name is
 * invalid, the error belongs to the field of the form that has the name.
 */
async function createIfMissing<T>(field: string, create: Promise<T>): Promise<T | undefined> {
  try {
    return await create
  } catch (thrown) {
    const { status, message, code, requestId, fields } = asProblem(thrown)
    if (status === 409) return undefined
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
export async function ensureSchedule(name: string, schedules: readonly string[]) {
  const body = missingSchedule(name, schedules)
  if (body) await createIfMissing('schedule', unwrap(api.POST('/v1/schedules', { body })))
}

/** Creates a task, and first its client if that is new. A refused task leaves no client behind. */
async function createWithClient(body: TaskInput, isNewClient: boolean): Promise<Task> {
  const client =
    isNewClient && (await createIfMissing('client', unwrap(api.POST('/v1/clients', { body: { name: body.client } }))))

  try {
    return await unwrap(api.POST('/v1/tasks', { body }))
  } catch (thrown) {
    if (client && !asProblem(thrown).retryable) {
      const removal = api.DELETE('/v1/clients/{client}', { params: { path: { client: client.id } } })
      await unwrap(removal).catch((cause) => notifyError(`The new client ${client.name} stays without a task`, cause))
    }
    throw thrown
  }
}

/**
 * Creates the schedule and the client if they are new, then the task, and starts the first backup. A copy also gets
 * those settings of its original that the form lacks.
 */
export async function createTask(
  draft: Draft & { secrets?: Record<string, string>; allowOverlap?: boolean },
  schedules: readonly string[],
  original?: Task,
): Promise<Task> {
  await ensureSchedule(draft.schedule, schedules)
  const body = { ...inputOf(draft), secrets: draft.secrets, ...(draft.allowOverlap && { allow_overlap: true }) }
  if (original) {
    const { level, bandwidth } = original
    Object.assign(body, { level }, hasTimedLimits(original) && { bandwidth })
  }

  const task = await createWithClient(body, draft.new_client)
  if (draft.run) {
    await unwrap(api.POST('/v1/backups', { body: { task: task.id } })).catch((thrown: unknown) =>
      notifyError(`Task ${task.name} was created, but its backup may not have started`, thrown),
    )
  }
  return task
}
