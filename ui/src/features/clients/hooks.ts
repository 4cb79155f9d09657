import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useEffect } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import type { Assignment, ClientProtection, Page } from '../../api/types'
import { clientQuery } from '../../components/form/names'
import { pollInterval } from '../../components/moves/Moves'
import { newObject } from '../../components/page/search'
import { clusterOrigin, isRemote } from '../../components/sesam/origin'

const query = { origin: [clusterOrigin], limit: 1000 }
const none: ReadonlyMap<string, ClientProtection> = new Map()

// Each cell asks for the map, so it is built once for each response.
const maps = new WeakMap<object, ReadonlyMap<string, ClientProtection>>()

function byId(page: Page<ClientProtection>) {
  if (!maps.has(page)) maps.set(page, new Map(page.items.map((row) => [row.id, row])))
  return maps.get(page)
}

/** Returns the protection by client id, of the 1,000 clients of the cluster that need it most. */
export function useProtections(needed: boolean): ReadonlyMap<string, ClientProtection> {
  const { data } = useQuery({
    queryKey: keys.top('protection', query),
    queryFn: () => unwrap(api.GET('/v1/protection', { params: { query } })),
    select: byId,
    enabled: useRight('backups:read') && needed,
  })
  return data ?? none
}

/** Returns the node assignment of one client. */
export function useAssignment(client: string) {
  const clientFilter = { client: [client], limit: 1 }
  return useQuery({
    queryKey: keys.top('assignments', clientFilter),
    queryFn: () => unwrap(api.GET('/v1/assignments', { params: { query: clientFilter } })),
  })
}

/** Compares the number of complete copies with the configured one. */
export function copiesText(assignment: Pick<Assignment, 'complete' | 'copies'> | undefined): {
  text: string
  short: boolean
} {
  if (!assignment) return { text: 'no data yet', short: false }
  const { complete, copies } = assignment
  return { text: `${complete} of ${copies} complete`, short: complete < copies }
}

/** Reads the protection again now and then, because time alone can change it. */
export function useProtectionUpdates() {
  const queries = useQueryClient()
  useEffect(() => {
    const timer = setInterval(() => void queries.invalidateQueries({ queryKey: keys.all('protection') }), 30_000)
    return () => clearInterval(timer)
  }, [queries])
}

/** Returns a client by name or id. */
export function useClient(client: string) {
  return useQuery({
    ...clientQuery(client),
    enabled: client !== '' && client !== newObject,
    refetchInterval: ({ state: { data } }) => (data && isRemote(data) ? pollInterval([data.move]) : false),
  })
}

/** Returns a function that goes to the page of a client. */
export function useOpenClient() {
  const navigate = useNavigate()
  return (client: string) => void navigate({ to: '/clients/$client', params: { client } })
}
