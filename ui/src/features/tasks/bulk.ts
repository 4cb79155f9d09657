import type { Schemas, Task } from '../../api/types'
import { labelsOf, lines } from '../../text/lines'
import { type RuleName, retentionDraft, rules } from './retention'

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

  for (const rule of rules.filter((rule) => /^\d+$/.test(draft.retention[rule])))
    change.retention = { ...task.retention, ...change.retention, [rule]: Number(draft.retention[rule]) }

  if (draft.addLabels.trim() || draft.removeLabels.trim()) {
    const kept = Object.entries(task.labels).filter(([name]) => !lines(draft.removeLabels).includes(name))
    change.labels = { ...Object.fromEntries(kept), ...labelsOf(draft.addLabels) }
  }

  if (draft.addExcludes.trim() && task.source.paths?.length)
    change.source = {
      ...task.source,
      exclude: [...new Set([...(task.source.exclude ?? []), ...lines(draft.addExcludes)])],
    }

  return change
}
