import { freeListField, listField, Search, sortField, textField } from '../../components/page/search'

export const statuses = [
  'failed',
  'interrupted',
  'warning',
  'running',
  'assigned',
  'queued',
  'succeeded',
  'cancelled',
] as const

/** URL parameters of a list of jobs. */
export const jobSearch = new Search({
  q: textField(),
  status: listField(statuses),
  node: freeListField(),
  backup: freeListField(),
  sort: sortField(['created_at', 'finished_at', 'status', 'node'], '-created_at'),
  /** The job whose drawer is open. */
  job: textField(),
})
