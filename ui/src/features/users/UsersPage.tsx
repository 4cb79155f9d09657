import { useMemo, useState } from 'react'
import { thenByName, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { useDisabledReason } from '../../api/session'
import type { User } from '../../api/types'
import { useServerNames } from '../../components/form/names'
import { IconPlus } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { useSelection } from '../../components/list/useSelection'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { newObject } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { OriginFilter } from '../../components/sesam/OriginView'
import { isRemote, refOf } from '../../components/sesam/origin'
import { CreateUser } from './CreateUser'
import { enableUsers } from './change'
import { columnsWithoutSync, UserCard, type UserSync, userColumns, userSyncText } from './columns'
import { useGroups } from './hooks'
import { userListing } from './listing'
import { RemoveUsers } from './RemoveUsers'
import { userSearch } from './search'
import { UserDrawer } from './UserDrawer'

/** Lists the users. */
export function UsersPage() {
  const [search, setSearch] = useSearchState(userSearch)
  const { q, enabled, group, origin, sync, sort } = search
  const params = useMemo(
    () => ({ q: q || undefined, enabled, group, origin, sync, sort: thenByName(sort) }),
    [q, enabled, group, origin, sync, sort],
  )
  const list = useList(userListing, params)
  const selection = useSelection('users', list)
  const [removing, setRemoving] = useState<User[]>([])
  const disabledReason = useDisabledReason('users:write')
  const liveText = useLiveText()
  const groups = useGroups()
  const servers = useServerNames()
  const filtered = q !== '' || [enabled, group, origin, sync].some((values) => values.length > 0)
  const clear = () => setSearch({ q: '', enabled: [], group: [], origin: [], sync: [] })
  const chosen = selection.rows
  const change = (to: boolean) => enableUsers(chosen, to).then(selection.select)

  return (
    <Page
      title="Users"
      note={`Accounts that can log in · ${liveText}`}
      actions={
        <Action
          variant="filled"
          leftSection={<IconPlus size={16} />}
          onClick={() => setSearch({ edit: newObject, user: '' }, { push: true })}
          disabledReason={disabledReason}
        >
          Create user
        </Action>
      }
      fullHeight
    >
      <div className="card card-fills">
        <FilterBar
          hint="Name or ID"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="Status"
            values={enabled}
            choices={[
              { value: 'true', label: 'Enabled' },
              { value: 'false', label: 'Disabled' },
            ]}
            onChange={(values) => setSearch({ enabled: values as ('true' | 'false')[] })}
          />
          <Filter
            name="Group"
            values={group}
            choices={groups.map(({ name }) => ({ value: name, label: name }))}
            onChange={(values) => setSearch({ group: values })}
          />
          <OriginFilter values={origin} onChange={setSearch} />
          {(servers.length > 0 || sync.length > 0) && (
            <Filter
              name="Sync"
              values={sync}
              choices={Object.entries(userSyncText).map(([value, label]) => ({ value, label }))}
              onChange={(values) => setSearch({ sync: values as UserSync[] })}
            />
          )}
        </FilterBar>
        <DataGrid
          noun="user"
          list={list}
          columns={servers.length > 0 ? userColumns : columnsWithoutSync}
          card={(user) => <UserCard user={user} />}
          nameOf={(user) => user.name}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selection={selection}
          isReadOnly={isRemote}
          onOpen={(user) => setSearch({ user: refOf(user) }, { push: true })}
          openedId={list.rows.find((user) => refOf(user) === search.user || user.id === search.user)?.id}
          filtered={filtered}
          onClear={clear}
          empty={<Empty title="No users yet" />}
        />
        <BulkBar selection={selection}>
          {chosen.some((user) => !user.enabled) && (
            <BulkAction send={() => change(true)} disabledReason={disabledReason}>
              Enable
            </BulkAction>
          )}
          {chosen.some((user) => user.enabled || user.accounts.some(({ enabled }) => enabled)) && (
            <BulkAction send={() => change(false)} disabledReason={disabledReason}>
              Disable
            </BulkAction>
          )}
          <BulkAction danger onClick={() => setRemoving(chosen)} disabledReason={disabledReason}>
            Remove
          </BulkAction>
        </BulkBar>
      </div>
      <UserDrawer
        user={search.user}
        onClose={() => setSearch({ user: '' }, { push: true })}
        onRemove={(user) => setRemoving([user])}
      />
      <CreateUser opened={search.edit === newObject} onClose={() => setSearch({ edit: '' }, { push: true })} />
      <RemoveUsers
        users={removing}
        onClose={() => setRemoving([])}
        onDone={(failed) => {
          selection.select(failed)
          if (failed.length === 0) setSearch({ user: '' })
        }}
      />
    </Page>
  )
}
