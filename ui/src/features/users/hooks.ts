import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Group } from '../../api/types'
import { clusterOrigin } from '../../components/sesam/origin'

const query = { sort: 'name', limit: 1000, origin: [clusterOrigin] }
const noGroups: Group[] = []

/** Returns the groups that users can belong to. */
export function useGroups(): Group[] {
  const groups = useQuery({
    queryKey: keys.top('groups', query),
    queryFn: () => unwrap(api.GET('/v1/groups', { params: { query } })),
    staleTime: 60_000,
  })
  return groups.data?.items ?? noGroups
}
