import { useResponder, useStats } from '../api/session'
import { zone, zoneName } from '../text/format'

/** Names the manager that serves the page, and the time zone of all times in the console. */
export function RailFoot() {
  return (
    <div className="rail-foot">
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
      {role}, term {cluster.term}
    </p>
  )
}
