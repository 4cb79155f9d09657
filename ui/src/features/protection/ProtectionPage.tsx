import { useNavigate } from '@tanstack/react-router'
import { useMemo } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, useList } from '../../api/list'
import type { ClientProtection } from '../../api/types'
import {
  LastBackup,
  NextStep,
  problemText,
  useProtection,
  useServerClientsText,
} from '../../components/alerts/protection'
import { type Column, DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { Ago } from '../../components/page/Ago'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates } from '../../components/status/states'
import { protectionSearch, statuses } from './search'

interface Params {
  q?: string
  status?: string[]
  sort: string
}

const listing: Listing<ClientProtection, Params> = {
  noun: 'protection',
  pollInterval: 30_000, // time alone can change it
  fetch: (query) => unwrap(api.GET('/v1/protection', { params: { query } })),
  matches: (row, p) => matchesFilter(p.status, row.status) && hasText(p.q, row.client),
  mayMoveRow: (a, b) => a.status !== b.status,
}

function Status({ row }: { row: ClientProtection }) {
  return <StateBadge look={lookOf(protectionStates, row.status)} />
}

const columns: Column<ClientProtection>[] = [
  { id: 'client', title: 'Client', width: 'minmax(110px, 1.1fr)', sort: 'client', cell: (row) => row.client },
  { id: 'status', title: 'Protection', width: '126px', sort: 'status', cell: (row) => <Status row={row} /> },
  {
    id: 'backup',
    title: 'Last backup',
    essential: true,
    width: '112px',
    sort: 'newest_backup_at',
    cell: (row) => <LastBackup row={row} />,
  },
  {
    id: 'due',
    title: 'Next due',
    width: '84px',
    cell: (row) => (
      <span className="cell-muted cell-number">
        <Ago at={row.too_old_at} />
      </span>
    ),
  },
  {
    id: 'copies',
    title: 'Copies',
    width: '56px',
    cell: (row) => (
      <span
        className={row.copies < row.copies_wanted ? 'cell-warn' : 'cell-number'}
      >{`${row.copies} of ${row.copies_wanted}`}</span>
    ),
  },
  {
    id: 'drill',
    title: 'Restore test',
    width: '92px',
    cell: (row) => (
      <span className="cell-muted cell-number">
        <Ago at={row.drilled_at} />
      </span>
    ),
  },
  {
    id: 'reason',
    title: 'Problem',
    essential: true,
    width: 'minmax(130px, 3fr)',
    cell: (row) => <span title={problemText(row)}>{problemText(row)}</span>,
  },
  { id: 'remedy', title: 'Next step', essential: true, width: '136px', cell: (row) => <NextStep row={row} /> },
]

function Card({ row }: { row: ClientProtection }) {
  return (
    <>
      <span className="card-name">{row.client}</span>
      <span>
        <Status row={row} />
      </span>
      <span className="card-note">{problemText(row) || 'Last backup'}</span>
      <span className="card-side">
        <NextStep row={row} otherwise={<Ago at={row.newest_backup_at} />} />
      </span>
    </>
  )
}

/** Lists how well each client is protected, worst first. */
export function ProtectionPage() {
  const [search, setSearch] = useSearchState(protectionSearch)
  const { q, status, sort } = search
  const params = useMemo(() => ({ q: q || undefined, status, sort: `${sort},backed_up_at` }), [q, status, sort])
  const list = useList(listing, params)
  const counts = useProtection().data?.by_status
  const serverClients = useServerClientsText()
  const navigate = useNavigate()
  const filtered = q !== '' || status.length > 0
  const clear = () => setSearch({ q: '', status: [] })
  return (
    <Page
      title="Protection"
      note={`Last backup, copies and last restore test of each client, worst first. ${serverClients}`}
      fullHeight
    >
      <div className="card card-fills">
        <FilterBar
          hint="Name of a client"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="Protection"
            values={status}
            choices={statuses.map((value) => ({
              value,
              label: lookOf(protectionStates, value).word,
              count: counts?.[value],
            }))}
            onChange={(values) => setSearch({ status: statuses.filter((s) => values.includes(s)) })}
          />
        </FilterBar>
        <DataGrid
          noun="client"
          list={list}
          columns={columns}
          card={(row) => <Card row={row} />}
          nameOf={(row) => row.client}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          onOpen={(row) => void navigate({ to: '/clients', search: { client: row.client } })}
          filtered={filtered}
          onClear={clear}
          empty={<Empty title="No clients yet">A client is a machine or data source that you want to back up.</Empty>}
        />
      </div>
    </Page>
  )
}
