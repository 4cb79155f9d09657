import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Node } from '../../api/types'
import { EventList } from '../../components/access/EventList'
import { ErrorPanel } from '../../components/page/ErrorPanel'

/** The newest events of a node. */
export function NodeEvents({ node, limit }: { node: Node; limit: number }) {
  const query = { limit, sort: '-created_at' }
  const events = useQuery({
    queryKey: keys.top('events', { node: node.id }),
    queryFn: () => unwrap(api.GET('/v1/nodes/{node}/events', { params: { path: { node: node.id }, query } })),
  })
  if (events.error) return <ErrorPanel problem={asProblem(events.error)} onRetry={() => void events.refetch()} />
  return <EventList events={events.data?.items ?? []} loading={events.isPending} />
}
