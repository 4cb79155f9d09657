import type { Schemas, Task } from '../../api/types'
import { deletedBackups } from '../../text/deletions'
import { plural } from '../../text/format'
import { changedLabels, lines } from '../../text/lines'
import { type RuleName, retentionDraft, rules } from '../../text/retention'

/** The form that changes many tasks. Empty fields change nothing. */
export interface BulkDraft {
  /** "" removes the schedule. */
  schedule: string | null
  retention: Record<RuleName, string>
  addLabels: string
  removeLabels: string
  addExcludes: string
}

export const emptyBulkDraft: BulkDraft = {
  schedule: null,
  retention: retentionDraft(undefined),
  addLabels: '',
  removeLabels: '',
  addExcludes: '',
}

/** Returns what the form changes in one task. */
export function bulkChange(draft: BulkDraft, task: Task): Schemas['TaskChange'] {
  const change: Schemas['TaskChange'] = {}
  if (draft.schedule !== null) change.schedule = draft.schedule

  for (const rule of rules.filter((rule) => /^\d+$/.test(draft.retention[rule].trim())))
    change.retention = { ...task.retention, ...change.retention, [rule]: Number(draft.retention[rule]) }

  if (draft.addLabels.trim() || draft.removeLabels.trim())
    change.labels = changedLabels(task.labels, draft.addLabels, draft.removeLabels)

  if (draft.addExcludes.trim() && task.source.paths?.length)
    change.source = {
      ...task.source,
      exclude: [...new Set([...(task.source.exclude ?? []), ...lines(draft.addExcludes)])],
    }

  return change
}

type Change = Schemas['ObjectChange']

export const deletionsOf = (changes: Change[]) => changes.flatMap(({ deletes }) => deletes ?? [])

/** Describes the change of one task, with its retention as a whole. */
export function changeText({ fields, retention }: Change): string {
  const shown = retention ? [...fields.filter(({ field }) => !field.startsWith('retention.')), retention] : fields
  return shown.map((f) => `${f.field}: ${f.old || 'none'} → ${f.new || 'none'}`).join('; ')
}

/** Continues changeText with the consequences; "" if there are none. */
export function warningText({ deletes, needs_approval }: Change): string {
  if (!deletes?.length) return needs_approval ? '; needs a second person' : ''
  return `; deletes ${deletedBackups(deletes, needs_approval ? ' once a second person approves' : ' now')}`
}

/** Returns the label of the button that makes the changes. */
export function submitText(changes: Change[]): string {
  const deletes = deletionsOf(changes)
  const change = changes.length > 0 ? `Change ${plural(changes.length, 'task')}` : 'Change'
  return deletes.length > 0 ? `${change} and delete ${deletedBackups(deletes)}` : change
}
