import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Assignment } from '../../api/types'

const query = { limit: 1000 }

/** Returns the node assignments by client name. */
export function useAssignments(): ReadonlyMap<string, Assignment> {
  const { data } = useQuery({
    queryKey: keys.top('assignments', query),
    queryFn: () => unwrap(api.GET('/v1/assignments', { params: { query } })),
    staleTime: 30_000,
  })
  return useMemo(() => new Map(data?.items.map((assignment) => [assignment.client, assignment])), [data])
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
