import { Link } from '@tanstack/react-router'
import { publicPath } from '../api/base'
import { useResponder, useStats } from '../api/session'
import { zone, zoneName } from '../text/format'
import { usePagePath } from './access'
import { pages } from './pages'

/** Links to the manual, and names the manager that serves the page and the time zone of all times. */
export function RailFoot({ onGo }: { onGo?: () => void }) {
  const path = usePagePath()
  const [page = '', section] = (pages.find(({ to }) => to === path)?.manual ?? 'daily').split('#')
  return (
    <div className="rail-foot">
      <p>
        <Link to="/manual/$page" params={{ page }} hash={section} onClick={onGo}>
          Help for this page
        </Link>{' '}
        · <a href={publicPath('/docs')}>API</a>
      </p>
      <ServedBy />
      <p>Times in {zoneName(zone)}</p>
    </div>
  )
}

function ServedBy() {
  const responder = useResponder()
  const cluster = useStats().data?.cluster
  if (!responder.by || !cluster) return null
  const leader = cluster.leader || responder.leader
  const role = !leader ? 'No leader' : leader === responder.by ? 'Leader' : `Follower of ${leader}`
  return (
    <p>
      Served by <b>{responder.by}</b>
      <br />
      {role}
    </p>
  )
}
