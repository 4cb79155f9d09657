import { many, Search, sorting, text } from '../../components/page/search'

export const decisions = ['pending', 'granted', 'denied', 'expired'] as const

/** URL parameters of the list of approvals. */
export const approvalSearch = new Search({
  q: text(),
  status: many(decisions),
  /** The approval whose drawer is open. */
  approval: text(),
  sort: sorting(['created_at', 'by', 'action', 'status', 'expires_at'], '-created_at'),
})
