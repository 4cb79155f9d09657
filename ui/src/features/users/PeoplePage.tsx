import { useMemo, useRef, useState } from 'react'
import { matchesFilter, useList } from '../../api/list'
import type { User } from '../../api/types'
import { useServerNames } from '../../components/form/names'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import type { Column } from '../../components/list/column'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { fitColumns, useWidth } from '../../components/list/fitColumns'
import { useSelection } from '../../components/list/useSelection'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { Accounts } from '../../components/sesam/Accounts'
import { isRemote, refOf } from '../../components/sesam/origin'
import { byNumber } from '../../components/sesam/ServerNames'
import { Decisions } from './Decisions'
import { userListing } from './listing'
import { RemoveUsers } from './RemoveUsers'
import { peopleSearch } from './search'
import { UserDrawer } from './UserDrawer'

const scrollbarWidth = 20

function gridText(user: User): string {
  if (isRemote(user)) return 'no user'
  return user.enabled ? user.groups.join(', ') || 'no rights' : 'disabled'
}

function accountsOn(user: User, servers: string[], within: 'row' | 'cell') {
  const accounts = user.accounts.filter(({ server }) => matchesFilter(servers, server))
  return <Accounts name={user.name} waiting={user.waiting} accounts={accounts} within={within} />
}

const firstColumns: Column<User>[] = [
  {
    id: 'name',
    title: 'Name',
    width: '140px',
    sort: 'name',
    cell: (user) => <b title={user.full_name}>{user.name}</b>,
  },
  { id: 'detail', title: 'In the grid', width: '120px', cell: gridText },
]

/** Gives each server a column if all of them fit. Otherwise they share one, so that no difference is out of sight. */
export function peopleColumns(servers: string[], width: number): Column<User>[] {
  const column = (title: string, cell: Column<User>['cell']) => ({
    id: `on ${title}`,
    title,
    width: 'minmax(140px, 1fr)',
    essential: true,
    cell,
  })
  const each = servers.map((server) => column(server, (user) => accountsOn(user, [server], 'cell')))
  const shared = column('Accounts (choose servers to see them side by side)', (user) =>
    accountsOn(user, servers, 'row'),
  )

  return fitColumns([...firstColumns, ...each], { width, selectable: true, sort: '' }) ?? [...firstColumns, shared]
}

/** Shows people by SEP sesam servers, and resolves their differences. */
export function PeoplePage() {
  const [{ q, differs, server, sort, user: opened }, setSearch] = useSearchState(peopleSearch)
  const list = useList(
    userListing,
    useMemo(() => ({ q: q || undefined, differs, sort }), [q, differs, sort]),
  )
  const selection = useSelection('users', list)
  const [removing, setRemoving] = useState<User[]>([])
  const chosen = selection.rows

  const card = useRef<HTMLDivElement>(null)
  const width = useWidth(card) - scrollbarWidth
  const servers = useServerNames().toSorted((a, b) => byNumber(a.value, b.value))
  const shown = server.length > 0 ? server : servers.map(({ value }) => value)
  const filtered = q !== '' || differs.length > 0 || server.length > 0
  const clear = () => setSearch({ q: '', differs: [], server: [] })

  return (
    <Page
      title="People"
      note="Accounts on SEP sesam servers. Select people to link them or to keep them separate."
      fullHeight
    >
      <div className="card card-fills" ref={card}>
        <FilterBar hint="Name or group" text={q} onText={(q) => setSearch({ q })} filtered={filtered} onClear={clear}>
          <Filter
            name="Accounts"
            values={differs}
            choices={[
              { value: 'true', label: 'With differences' },
              { value: 'false', label: 'Without differences' },
            ]}
            onChange={(values) => setSearch({ differs: values as typeof differs })}
          />
          <Filter name="Servers" values={server} choices={servers} onChange={(server) => setSearch({ server })} />
        </FilterBar>
        <DataGrid
          noun="name"
          list={list}
          columns={peopleColumns(shown, width)}
          card={(user) => (
            <>
              <span className="card-name">{user.name}</span>
              <span className="card-side">Grid: {gridText(user)}</span>
              {accountsOn(user, server, 'row')}
            </>
          )}
          nameOf={(user) => user.name}
          csvRows={async (users) => users.flatMap(({ name, accounts }) => accounts.map((a) => ({ user: name, ...a })))}
          sort={sort}
          onSort={(sort) => setSearch({ sort })}
          selection={selection}
          onOpen={(user) => setSearch({ user: refOf(user) }, { push: true })}
          openedId={list.rows.find((user) => refOf(user) === opened)?.id}
          filtered={filtered}
          onClear={clear}
          empty={<Empty title="No people yet" />}
        />
        <BulkBar selection={selection}>
          <Decisions users={chosen} servers={server} button={BulkAction} onDone={selection.clear} />
        </BulkBar>
      </div>
      <UserDrawer
        user={opened}
        onClose={() => setSearch({ user: '' }, { push: true })}
        onRemove={(user) => setRemoving([user])}
      />
      <RemoveUsers users={removing} onClose={() => setRemoving([])} onDone={() => setSearch({ user: '' })} />
    </Page>
  )
}
