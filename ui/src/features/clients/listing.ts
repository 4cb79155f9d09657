import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, thenByName } from '../../api/list'
import type { Client, ClientProtection } from '../../api/types'
import { clusterOrigin } from '../../components/sesam/origin'
import { labelTexts } from '../../text/lines'

/** A row of the list of clients. It has its protection if the list was filtered or sorted by that. */
export type ClientRow = Pick<Client, 'id' | 'name' | 'labels' | 'origin'> &
  Partial<Client> & { protection?: ClientProtection }

interface Params {
  q?: string
  status: string[]
  label: string[]
  repository: string[]
  origin: string[]
  sort: string
}

/** All clients, also those of SEP sesam servers. */
const byName: Listing<ClientRow, Params> = {
  noun: 'clients',
  fetch: ({ status: _, sort, ...rest }) => {
    const query = { ...rest, sort: isProtectionSort(sort) ? 'name' : thenByName(sort) }
    return unwrap(api.GET('/v1/clients', { params: { query } }))
  },
  matches: (client, p) =>
    matchesFilter(p.repository, client.repository ?? '') &&
    matchesFilter(p.origin, client.origin) &&
    hasText(p.q, client.name, client.id, client.address, ...labelTexts(client)),
  mayMoveRow: (a, b) => a.name !== b.name || a.address !== b.address,
}

/** The clients of the cluster. Only their protection is known. */
const byProtection: Listing<ClientRow, Params> = {
  noun: 'protection',
  fetch: async ({ repository: _, origin: __, sort, ...rest }) => {
    const order = isProtectionSort(sort) ? `${sort},backed_up_at,client` : sort.replace(/\w+/, 'client')
    const page = await unwrap(api.GET('/v1/protection', { params: { query: { ...rest, sort: order } } }))
    const items = page.items.map((protection) => {
      const { id, client: name, labels = {} } = protection
      return { id, name, labels, origin: clusterOrigin, protection }
    })
    return { ...page, items }
  },
  matches: () => true,
  mayMoveRow: () => false,
}

const isProtectionSort = (sort: string) => /^-?(status|used|newest_backup_at)$/.test(sort)

/** Returns the list of the API that can apply some filters and an order. */
export function listingFor({ status, repository, origin, sort }: Params): Listing<ClientRow, Params> {
  const needsProtection = status.length > 0 || isProtectionSort(sort)
  return needsProtection && repository.length + origin.length === 0 ? byProtection : byName
}
