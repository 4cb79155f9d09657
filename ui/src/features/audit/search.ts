import { dayField, freeListField, Search, sortField, textField } from '../../components/page/search'

/** Types of objects in the audit trail. */
export const kinds = [
  'approvals',
  'assignments',
  'backups',
  'certificates',
  'clients',
  'cluster',
  'groups',
  'jobs',
  'nodes',
  'repositories',
  'schedules',
  'servers',
  'settings',
  'tasks',
  'tokens',
  'users',
] as const

export const results = [
  'ok',
  'denied',
  'unauthorized',
  'invalid',
  'not_found',
  'conflict',
  'precondition',
  'mismatch',
  'exhausted',
  'internal',
] as const

/** URL parameters of the audit trail. */
export const auditSearch = new Search({
  q: textField(),
  by: freeListField(),
  kind: freeListField(),
  action: freeListField(),
  result: freeListField(),
  object: freeListField(),
  from: dayField(),
  to: dayField(),
  sort: sortField(['created_at', 'by', 'action'], '-created_at'),
  /** The event whose drawer is open. */
  event: textField(),
})
