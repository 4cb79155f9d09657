import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter } from '../../api/list'
import type { User } from '../../api/types'

interface Params {
  q?: string
  enabled?: string[]
  group?: string[]
  origin?: string[]
  sync?: string[]
  differs?: string[]
  sort: string
}

/** Lists users together with their accounts on servers. */
export const userListing: Listing<User, Params> = {
  noun: 'users',
  // The event stream does not report changes of accounts.
  pollInterval: (users) => users.some(({ accounts }) => accounts.length > 0) && 5000,
  fetch: (query) => unwrap(api.GET('/v1/users', { params: { query } })),
  matches: (user, p) =>
    matchesFilter(p.enabled, String(user.enabled)) &&
    matchesFilter(p.group, ...user.groups) &&
    matchesFilter(p.origin, ...user.origins) &&
    matchesFilter(p.sync, user.sync) &&
    matchesFilter(p.differs, String(user.differs)) &&
    hasText(p.q, user.name, user.id),
  mayMoveRow: (a, b) => a.enabled !== b.enabled || a.name !== b.name || a.groups.join() !== b.groups.join(),
}
