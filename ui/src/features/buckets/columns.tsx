import type { Bucket } from '../../api/types'
import { costText, useCosts } from '../../components/buckets/costs'
import { IconBuckets } from '../../components/icons'
import type { Column } from '../../components/list/column'
import { StateBadge } from '../../components/status/StateBadge'
import { bucketStates, lookOf } from '../../components/status/states'
import { durationText } from '../../text/durations'
import { bytes, capitalise } from '../../text/format'

/** Asks for the totals of all buckets, and for as few repositories as possible. */
export const totalsQuery = { limit: 1 }

export function BucketBadge({ bucket }: { bucket: Bucket }) {
  return <StateBadge look={lookOf(bucketStates, bucket.status)} title={bucket.reason || undefined} />
}

/** Describes the lock that new data gets: "Compliance, 30 days". */
export function lockText({ locks }: Bucket): string {
  return locks ? `${capitalise(locks.mode)}, ${durationText(locks.period)}` : 'none'
}

function CostThisMonth({ bucket }: { bucket: Bucket }) {
  const total = useCosts(totalsQuery).data?.buckets.find(({ id }) => id === bucket.id)?.total

  return <span className={total?.cost ? 'cell-number' : 'cell-muted'}>{costText(total)}</span>
}

/** The columns of the list of buckets. */
export const bucketColumns: Column<Bucket>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(190px, 2fr)',
    sort: 'name',
    cell: (bucket) => (
      <span className="cell-name">
        <IconBuckets size={16} stroke={1.6} aria-hidden="true" />
        <span>{bucket.name}</span>
      </span>
    ),
  },
  { id: 'status', title: 'Status', width: '136px', cell: (bucket) => <BucketBadge bucket={bucket} /> },
  { id: 'storage', title: 'Storage', width: 'minmax(110px, 1fr)', cell: (bucket) => bucket.storage || '–' },
  {
    id: 'used',
    title: 'Used',
    essential: true,
    width: '92px',
    sort: 'used',
    cell: (bucket) => <span className="cell-number">{bytes(bucket.used)}</span>,
  },
  {
    id: 'cost',
    title: 'This month',
    essential: true,
    width: '116px',
    cell: (bucket) => <CostThisMonth bucket={bucket} />,
  },
  {
    id: 'lock',
    title: 'Lock',
    width: 'minmax(160px, 1fr)',
    cell: (bucket) => <span className={bucket.locks ? undefined : 'cell-muted'}>{lockText(bucket)}</span>,
  },
  {
    id: 'locked',
    title: 'Deleted, locked',
    width: '116px',
    cell: ({ locked_bytes }) => (
      <span className="cell-muted cell-number">{locked_bytes ? bytes(locked_bytes) : '–'}</span>
    ),
  },
]

/** Card layout for narrow screens. */
export function BucketCard({ bucket }: { bucket: Bucket }) {
  return (
    <>
      <span className="card-name">{bucket.name}</span>
      <span>
        <BucketBadge bucket={bucket} />
      </span>
      <span className="card-note">
        {bucket.storage}, {bytes(bucket.used)}
      </span>
      <span className="card-side">
        <CostThisMonth bucket={bucket} />
      </span>
    </>
  )
}
