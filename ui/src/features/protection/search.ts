import { listField, Search, sortField, textField } from '../../components/page/search'

export const statuses = ['unprotected', 'overdue', 'at_risk', 'unscheduled', 'new', 'protected'] as const

/** URL parameters of the protection page. */
export const protectionSearch = new Search({
  q: textField(),
  status: listField(statuses),
  sort: sortField(['status', 'client', 'backed_up_at', 'newest_backup_at'], 'status'),
})
