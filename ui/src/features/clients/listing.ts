import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, thenByName } from '../../api/list'
import type { Client, ClientProtection } from '../../api/types'
import { clusterOrigin } from '../../components/sesam/origin'
import { labelTexts } from '../../text/lines'

/** A row of the list of clients. It has its protection unless it comes from the plain list. */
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

/** The plain list, which can filter by repository. */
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

/** The clients with their protection. */
const byProtection: Listing<ClientRow, Params> = {
  noun: 'protection',
  fetch: async ({ repository: _, sort, ...rest }) => {
    const order = isProtectionSort(sort) ? `${sort},backed_up_at,client` : sort.replace(/\w+/, 'client')
    const page = await unwrap(api.GET('/v1/protection', { params: { query: { ...rest, sort: order } } }))
    const items = page.items.map((protection) => {
      const { id, client: name, labels = {}, origin = clusterOrigin } = protection
      return { id, name, labels, origin, protection }
    })
    return { ...page, items }
  },
  matches: () => true,
  mayMoveRow: () => false,
}

const isProtectionSort = (sort: string) => /^-?(status|used|newest_backup_at)$/.test(sort)

/** Returns the list of the API that can apply some filters and an order. */
export function listingFor({ repository }: Params, seesProtection: boolean): Listing<ClientRow, Params> {
  return seesProtection && repository.length === 0 ? byProtection : byName
}
