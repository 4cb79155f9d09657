import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, thenByName, useList } from '../../api/list'
import { useDisabledReason } from '../../api/session'
import type { Bucket } from '../../api/types'
import { money, useCosts } from '../../components/buckets/costs'
import { Modal } from '../../components/dialog/Dialog'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { bucketStates } from '../../components/status/states'
import { AddBucket } from './AddBucket'
import { BucketDrawer } from './BucketDrawer'
import { BucketCard, bucketColumns, totalsQuery } from './columns'
import { bucketSearch } from './search'
import './buckets.css'

interface Params {
  q?: string
  status?: string[]
  sort: string
}

const listing: Listing<Bucket, Params> = {
  noun: 'buckets',
  fetch: (query) => unwrap(api.GET('/v1/buckets', { params: { query } })),
  matches: (bucket, p) =>
    matchesFilter(p.status, bucket.status) &&
    hasText(p.q, bucket.name, bucket.id, bucket.storage, bucket.location.endpoint),
  mayMoveRow: (a, b) => a.name !== b.name,
  pollInterval: 10_000, // the stream does not report buckets
}

const statusChoices = Object.entries(bucketStates).map(([value, { word }]) => ({ value, label: word }))

/** Lists the buckets in which storages keep their data, with their locks and costs. */
export function BucketsPage() {
  const [search, setSearch] = useSearchState(bucketSearch)
  const { q, status, sort } = search
  const params = useMemo(() => ({ q: q || undefined, status, sort: thenByName(sort) }), [q, status, sort])
  const list = useList(listing, params)
  const filtered = q !== '' || status.length > 0
  const clear = () => setSearch({ q: '', status: [] })

  const [adding, setAdding] = useState(false)
  const cannotAdd = useDisabledReason('tokens:write')
  const sums = useCosts(totalsQuery).data?.sums ?? []
  const spent = sums.length > 0 ? ` · ${sums.map(money).join(' and ')} so far this month` : ''

  return (
    <Page
      title="Buckets"
      note={`Object storage with its locks and costs${spent}`}
      actions={
        <Action variant="filled" onClick={() => setAdding(true)} disabledReason={cannotAdd}>
          Add bucket
        </Action>
      }
      fullHeight
    >
      <div className="card card-fills">
        <FilterBar
          hint="Name, storage or endpoint"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="Status"
            values={status}
            choices={statusChoices}
            onChange={(values) => setSearch({ status: values })}
          />
        </FilterBar>
        <DataGrid
          noun="bucket"
          list={list}
          columns={bucketColumns}
          card={(bucket) => <BucketCard bucket={bucket} />}
          nameOf={(bucket) => bucket.name}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          onOpen={(bucket) => setSearch({ bucket: bucket.id }, { push: true })}
          openedId={search.bucket || undefined}
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty title="No buckets yet">
              A bucket keeps a copy of your backups off site, at a provider of S3, and can lock it against attackers.
            </Empty>
          }
        />
      </div>
      <Modal opened={adding} onClose={() => setAdding(false)} title="Add bucket" size={560} closeOnClickOutside={false}>
        {adding && <AddBucket onClose={() => setAdding(false)} />}
      </Modal>
      <BucketDrawer bucket={search.bucket} onClose={() => setSearch({ bucket: '' }, { push: true })} />
    </Page>
  )
}
