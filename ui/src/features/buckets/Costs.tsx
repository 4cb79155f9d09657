import { SegmentedControl } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { asProblem } from '../../api/problem'
import { useDisabledReason } from '../../api/session'
import type { Bucket, BucketCosts, BucketUse } from '../../api/types'
import { costText, type Month, money, requestsOf, useCosts } from '../../components/buckets/costs'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { bytes, count, plural } from '../../text/format'

/** Number of repositories in the table. The most expensive ones come first. */
const maxRows = 50

const months = [
  { value: 'current', label: 'This month' },
  { value: 'previous', label: 'Last month' },
]

/** Shows the requests, traffic, stored bytes and costs of a bucket in a month, by repository. */
export function Costs({ bucket }: { bucket: Bucket }) {
  const [month, setMonth] = useState<Month>('current')
  const cannotRead = useDisabledReason('data:read')
  const { data, error, refetch } = useCosts({ month, bucket: [bucket.id], limit: maxRows })

  return (
    <>
      <div className="costs-head">
        <h2>Costs</h2>
        <SegmentedControl
          size="xs"
          aria-label="Month"
          value={month}
          data={months}
          onChange={(value) => setMonth(value as Month)}
        />
      </div>
      {cannotRead && <p className="cell-muted">{cannotRead}</p>}
      {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
      {data && <CostTable costs={data} />}
    </>
  )
}

function CostTable({ costs }: { costs: BucketCosts }) {
  const [bucket] = costs.buckets
  if (!bucket) return null

  const { cost } = bucket.total
  const part = (amount: number) => money({ amount, currency: cost?.currency ?? '' })
  const unlisted = costs.total - costs.items.length

  return (
    <>
      <table className="costs" aria-label={`Costs in ${costs.month}`}>
        <thead>
          <tr>
            <th scope="col">Repository</th>
            <th scope="col">Avg. size</th>
            <th scope="col" className="costs-detail">
              Requests
            </th>
            <th scope="col" className="costs-detail">
              Uploaded
            </th>
            <th scope="col">Downloaded</th>
            <th scope="col">Cost</th>
          </tr>
        </thead>
        <tbody>
          {costs.items.map(({ id, repository, use }) => (
            <Row key={id} use={use}>
              <Link to="/repositories" search={{ repository }} className="plain-link">
                {repository}
              </Link>
            </Row>
          ))}
          <Row use={bucket.overhead}>
            <span className="cell-muted">Checks, lists and other data</span>
          </Row>
        </tbody>
        <tfoot>
          <Row use={bucket.total}>Total</Row>
        </tfoot>
      </table>
      <p className="cell-muted">
        {cost
          ? `An estimate from your prices: ${part(cost.storage)} for storage, ${part(cost.requests)} for requests ` +
            `and ${part(cost.download)} for downloads.`
          : 'To see money, set storage.bucket.prices in the configuration of the storage.'}{' '}
        Sizes are averaged over the month, so new data counts only in part.
        {unlisted > 0 && ` The total includes ${plural(unlisted, 'smaller repository')}.`}
        {costs.partial && ' Repositories that you may not see are left out.'}
      </p>
    </>
  )
}

function Row({ use, children }: { use: BucketUse; children: ReactNode }) {
  return (
    <tr>
      <th scope="row">{children}</th>
      <td>{bytes(use.stored_bytes)}</td>
      <td className="costs-detail">{count(requestsOf(use))}</td>
      <td className="costs-detail">{bytes(use.uploaded_bytes)}</td>
      <td>{bytes(use.downloaded_bytes)}</td>
      <td>{costText(use)}</td>
    </tr>
  )
}
