import { expect, it } from 'vitest'
import type { Task } from '../src/api/types'
import { bulkChange, emptyBulkDraft } from '../src/features/tasks/bulk'

const task = {
  labels: { team: 'shop', old: 'x' },
  retention: { daily: 7, weekly: 4 },
  source: { paths: ['/srv'], exclude: ['*.tmp'] },
} as unknown as Task

it.each([
  [{}, {}],
  [{ schedule: '' }, { schedule: '' }],
  [{ retention: { ...emptyBulkDraft.retention, daily: '14' } }, { retention: { daily: 14, weekly: 4 } }],
  [{ addLabels: 'tier=db', removeLabels: 'old' }, { labels: { team: 'shop', tier: 'db' } }],
  [{ addExcludes: '*.tmp\n*.iso' }, { source: { paths: ['/srv'], exclude: ['*.tmp', '*.iso'] } }],
])('changes only what the form names: %j', (typed, want) => {
  expect(bulkChange({ ...emptyBulkDraft, ...typed }, task)).toEqual(want)
})
