import type { Schemas, Task } from '../../api/types'
import { apiDuration, shortDuration } from '../../text/durations'
import { changedFields, lines } from '../../text/lines'

export type RemoteDraft = ReturnType<typeof remoteDraftOf>

/** Converts a task of a SEP sesam server and one of its events to form fields. */
export function remoteDraftOf(task?: Task, event = 0) {
  const { schedule = '', level = '', pool = '' } = task?.events?.[event] ?? {}
  const paths = task?.source.paths?.join('\n') ?? ''
  return { name: '', paths, schedule, level, pool, max_age: shortDuration(task?.max_age ?? '') }
}

function fieldsOf({ paths, schedule, level, pool, max_age }: RemoteDraft) {
  return { source: { paths: lines(paths) }, schedule, level, pool, max_age: apiDuration(max_age) }
}

/** Returns the changed fields. With several events, it adds the schedule and level that select one. */
export function remoteChangeOf(before: RemoteDraft, after: RemoteDraft, events = 0): Schemas['TaskChange'] {
  const change = changedFields(fieldsOf(before), fieldsOf(after))
  if (change.schedule === '') return { ...change, pool: undefined, level: events > 1 ? before.level : undefined }
  if (events <= 1 || !(change.schedule || change.level || change.pool)) return change

  return { ...change, schedule: after.schedule || undefined, level: after.level || undefined }
}

/** Describes an event: "Daily: full to DISK". */
export function eventText({ schedule, level, pool, group, enabled }: Schemas['TaskEvent']): string {
  const what = `${schedule || 'No schedule'}: ${level}${pool && ` to ${pool}`}`
  return [what, group && `through the group ${group}`, !enabled && 'disabled or blocking'].filter(Boolean).join(', ')
}
