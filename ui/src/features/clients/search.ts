import { freeListField, listField, Search, sortField, textField } from '../../components/page/search'

export const statuses = ['unprotected', 'overdue', 'at_risk', 'unscheduled', 'new', 'retired', 'protected'] as const

/** URL parameters of the list of clients. */
export const clientSearch = new Search({
  q: textField(),
  status: listField(statuses),
  repository: freeListField(),
  label: freeListField(),
  origin: freeListField(),
  sort: sortField(['name', 'status', 'used', 'newest_backup_at'], 'name'),
  /** In addresses of earlier versions, the client whose page to open. */
  client: textField(),
  /** The client that is being changed; newObject for a new one. */
  edit: textField(),
  /** The client whose machine gets an agent; newObject for a new one. */
  machine: textField(),
})
