import { listField, Search, sortField, textField } from '../../components/page/search'

export const decisions = ['pending', 'granted', 'denied', 'expired'] as const

/** URL parameters of the list of approvals. */
export const approvalSearch = new Search({
  q: textField(),
  status: listField(decisions),
  /** The approval whose drawer is open. */
  approval: textField(),
  sort: sortField(['created_at', 'by', 'action', 'status', 'expires_at'], '-created_at'),
})
