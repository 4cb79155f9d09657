import type { DatastoreSpace } from '../../api/types'
import { bytes, percent } from '../../text/format'
import { Meter } from '../status/Meter'
import { StateBadge } from '../status/StateBadge'
import { datastoreStates, lookOf } from '../status/states'

interface Props {
  space?: DatastoreSpace | null
}

/** Says whether a datastore has room. Old figures don't prove that. */
export function DatastoreBadge({ space, stale }: Props & { stale?: boolean }) {
  if (space?.nearly_full) return <StateBadge look={datastoreStates.nearly_full} />
  return <StateBadge look={lookOf(datastoreStates, space && !stale ? 'ok' : undefined)} />
}

/** A bar of how full a datastore is. */
export function DatastoreMeter({ space, withSize }: Props & { withSize?: boolean }) {
  if (!space) return <span className="cell-muted">size not reported</span>

  const { used, total, free, nearly_full } = space
  const text = `${percent(used, total)} of ${bytes(total)}, ${bytes(free)} free`
  return (
    <span className="cell-meter" title={text}>
      <Meter label={text} total={total} parts={[{ key: 'used', count: used, tone: nearly_full ? 'red' : 'accent' }]} />
      {withSize ? text : percent(used, total)}
    </span>
  )
}
