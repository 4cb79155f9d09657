import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { driftText } from '../../components/sesam/sync'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, syncStates } from '../../components/status/states'

/** Shows the sync state of a managed server, with a link to its differences. */
export function SyncStatus({ node }: { node: string }) {
  const states = useQuery({
    queryKey: keys.top('sync', { node }),
    queryFn: () => unwrap(api.GET('/v1/sync', { params: { query: { q: node } } })),
    refetchInterval: 5000, // the event stream does not report sync states
  })
  const state = states.data?.items.find((one) => one.node === node)
  if (!state) return '–'
  return (
    <>
      <StateBadge look={lookOf(syncStates, state.status)} title={state.error || undefined} />{' '}
      {state.drift > 0 && (
        <Link to="/sync" search={{ server: node }}>
          {driftText(state.drift)}
        </Link>
      )}
    </>
  )
}
