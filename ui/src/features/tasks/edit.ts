import { api, unwrap } from '../../api/client'
import type { Task } from '../../api/types'
import type { Edit } from '../../components/form/edit'
import { changeOf, type Draft, draftOf, hasTimedLimits } from './draft'

/** Returns the functions with which the form reads and updates a task. */
export function taskEdit(id: string, secrets?: Record<string, string>, allowOverlap = false): Edit<Draft, Task, Task> {
  const params = { path: { task: id } }

  return {
    read: () => unwrap(api.GET('/v1/tasks/{task}', { params })),
    draftOf,
    selectors: {
      kind: [
        'paths',
        'exclude',
        'one_file_system',
        'exclude_snapshots',
        'as',
        'command',
        'shell',
        'file',
        'postgres',
        'slot',
        'disk',
        'vm',
        'track_changes',
      ],
    },
    write: ({ current, before, after, headers }) => {
      const body = changeOf(before, { ...after, name: after.name.trim() || current.name })
      if (secrets) body.secrets = secrets
      if (allowOverlap) body.allow_overlap = true
      if (hasTimedLimits(current)) delete body.bandwidth // the form can't show limits by time of day

      // unwrap throws if the change needs an approval, so the result is always a task.
      return unwrap(api.PATCH('/v1/tasks/{task}', { params, body, headers })) as Promise<Task>
    },
  }
}
