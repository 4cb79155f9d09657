import { dayField, freeListField, listField, Search, sortField, textField } from '../../components/page/search'

export const statuses = [
  'failed',
  'interrupted',
  'warning',
  'running',
  'assigned',
  'queued',
  'succeeded',
  'cancelled',
  'deleted',
] as const

/** The conditions and flags that the filter offers. */
export const conditions = [
  'damaged',
  'lost',
  'given_up',
  'stranded',
  'off_site',
  'disputed',
  'suspicious',
  'incomplete',
  'drill_failed',
  'unchecked',
  'intact',
]

/** URL parameters of the list of backups. */
export const backupSearch = new Search({
  q: textField(),
  status: listField(statuses),
  condition: freeListField(),
  bin: listField(['true'] as const),
  pinned: listField(['true', 'false']),
  client: freeListField(),
  task: freeListField(),
  node: freeListField(),
  origin: freeListField(),
  from: dayField(),
  to: dayField(),
  label: freeListField(),
  sort: sortField(['task', 'client', 'node', 'status', 'bytes', 'created_at'], '-created_at'),
  /** The task to run, which opens the dialog; noTaskSelected opens it without a task. */
  run: textField(),
})

/** URL parameters of the files of a backup. */
export const browseSearch = new Search({
  path: textField(),
  /** The id of a newer backup that was passed over. */
  instead: textField(),
})

/** URL parameters of the search for a file. */
export const findSearch = new Search({
  client: textField(),
  task: textField(),
  name: textField(),
  from: dayField(),
  to: dayField(),
  /** The file whose history is open, and its client if the search is not limited to one. */
  path: textField(),
  of: textField(),
})
