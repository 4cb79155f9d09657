import { expect, test } from 'vitest'
import { changeText, submitText, warningText } from '../src/features/tasks/bulk'
import { approvalReason } from '../src/text/deletions'

const deletes = [{ task: 'web', backups: 26 }]
const harmless = {
  action: 'update',
  kind: 'task',
  name: 'web',
  fields: [{ field: 'retention.yearly', old: '0', new: '10' }],
  retention: { field: 'retention', old: 'all', new: '10 yearly' },
}
const harmful = { ...harmless, deletes }

test('the preview of a change says what it deletes', () => {
  expect(changeText(harmful) + warningText(harmful)).toBe('retention: all → 10 yearly; deletes 26 backups now')
  expect(warningText({ ...harmful, needs_approval: 'x' })).toBe('; deletes 26 backups once a second person approves')
  expect(warningText(harmless)).toBe('')
  expect(submitText([harmful, harmful, harmless])).toBe('Change 3 tasks and delete 52 backups')
  expect(submitText([harmless])).toBe('Change 1 task')
  expect(approvalReason({ reason: 'it keeps less', deletes })).toBe('it keeps less, which deletes 26 backups')
})
