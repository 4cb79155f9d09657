import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import type { Approval } from '../../api/types'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { useSelection } from '../../components/list/useSelection'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { capitalise } from '../../text/format'
import { ApprovalDrawer } from './ApprovalDrawer'
import { ApprovalCard, approvalColumns, subject } from './columns'
import { DecideDialog, type Verb } from './DecideDialog'
import { approvalSearch, decisions } from './search'

interface Params {
  q?: string
  status?: string[]
  sort: string
}

const listing: Listing<Approval, Params> = {
  noun: 'approvals',
  fetch: (query) => unwrap(api.GET('/v1/approvals', { params: { query } })),
  matches: (approval, p) =>
    matchesFilter(p.status, approval.status) && hasText(p.q, approval.object.name, approval.by, approval.reason),
  mayMoveRow: (a, b) => a.status !== b.status,
}

/** Lists changes that need a second person to grant them. */
export function ApprovalsPage() {
  const [search, setSearch] = useSearchState(approvalSearch)
  const { q, status, sort } = search
  const params = useMemo(() => ({ q: q || undefined, status, sort }), [q, status, sort])
  const list = useList(listing, params)
  const selection = useSelection('approvals', list)
  const [verb, setVerb] = useState<Verb>('grant')
  const [deciding, setDeciding] = useState<Approval[]>([])
  const liveText = useLiveText()
  const filtered = q !== '' || status.length > 0
  const clear = () => setSearch({ q: '', status: [] })
  const pending = selection.rows.filter(({ status }) => status === 'pending')
  const grantable = pending.filter(({ cannot_grant }) => !cannot_grant)
  const deniable = pending.filter(({ cannot_deny }) => !cannot_deny)
  const decide = (what: Verb, which: Approval[]) => {
    setVerb(what)
    setDeciding(which)
  }

  return (
    <Page title="Approvals" note={`Changes that need a second person · ${liveText}`} fullHeight>
      <div className="card card-fills">
        <FilterBar
          hint="Object, user or reason"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="Status"
            values={status}
            choices={decisions.map((value) => ({ value, label: capitalise(value) }))}
            onChange={(values) => setSearch({ status: values as (typeof decisions)[number][] })}
          />
        </FilterBar>
        <DataGrid
          noun="request"
          list={list}
          columns={approvalColumns}
          card={(approval) => <ApprovalCard approval={approval} />}
          nameOf={subject}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selection={selection}
          onOpen={(approval) => setSearch({ approval: approval.id }, { push: true })}
          openedId={search.approval || undefined}
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty title="No approval requests">
              When the settings require a second user for destructive changes, requests appear here.
            </Empty>
          }
        />
        <BulkBar selection={selection}>
          <BulkAction onClick={() => decide('grant', grantable)} only={grantable}>
            Grant
          </BulkAction>
          <BulkAction danger onClick={() => decide('deny', deniable)} only={deniable}>
            Deny
          </BulkAction>
          {deniable.length === 0 && <span>Nothing that you can decide</span>}
        </BulkBar>
      </div>
      <ApprovalDrawer
        approval={search.approval}
        onClose={() => setSearch({ approval: '' }, { push: true })}
        onDecide={(what, approval) => decide(what, [approval])}
      />
      <DecideDialog verb={verb} approvals={deciding} onClose={() => setDeciding([])} onDone={selection.select} />
    </Page>
  )
}
