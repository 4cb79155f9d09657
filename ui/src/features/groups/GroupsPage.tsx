import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, thenByName, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { objectQuery } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Group } from '../../api/types'
import { AccessCheck } from '../../components/access/AccessCheck'
import { limitSummary } from '../../components/access/LimitFields'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { RemoveDialog } from '../../components/dialog/RemoveDialog'
import { useServerNames } from '../../components/form/names'
import { IconGroups, IconPlus } from '../../components/icons'
import type { Column } from '../../components/list/column'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { newObject } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { Accounts } from '../../components/sesam/Accounts'
import {
  allOrigins,
  keptOnServer,
  OriginFilter,
  OriginMark,
  OriginNote,
  OtherOrigins,
  originFacts,
} from '../../components/sesam/OriginView'
import { isRemote, refOf } from '../../components/sesam/origin'
import { StateBadge } from '../../components/status/StateBadge'
import { switchStates } from '../../components/status/states'
import { count, dateTime, plural } from '../../text/format'
import { reportGroupChange } from './change'
import { GroupForm } from './GroupForm'
import { Matrix } from './Matrix'
import { Members } from './Members'
import { allRights, rightsText } from './rights'
import { groupSearch } from './search'
import './groups.css'

interface Params {
  q?: string
  enabled?: string[]
  origin?: string[]
  sort: string
}

/** The event stream does not report changes on servers. */
const pollInterval = (groups: Group[]) => groups.some(({ accounts }) => accounts.length > 0) && 5000

const listing: Listing<Group, Params> = {
  noun: 'groups',
  pollInterval,
  // Administrators stands for the servers' ADMIN.
  fetch: (query) => unwrap(api.GET('/v1/groups', { params: { query: { ...query, counterpart: ['false'] } } })),
  matches: (group, p) =>
    matchesFilter(p.enabled, String(group.enabled)) &&
    matchesFilter(p.origin, ...group.origins) &&
    hasText(p.q, group.name, group.id, group.description),
  mayMoveRow: (a, b) => a.name !== b.name || a.rank !== b.rank || a.enabled !== b.enabled,
}

const emptyCell = <span className="cell-muted">–</span>

function GroupBadge({ group }: { group: Group }) {
  return <StateBadge look={group.enabled ? switchStates.enabled : switchStates.disabled} />
}

function ServerName({ group }: { group: Group }) {
  const hasServers = useServerNames().length > 0
  return (
    hasServers &&
    group.server_name && (
      <span className="cell-muted" title="Its name on SEP sesam servers">
        {group.server_name}
      </span>
    )
  )
}

const columns: Column<Group>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(230px, 1.5fr)',
    sort: 'name',
    cell: (group) => (
      <span className="cell-name">
        <IconGroups size={16} stroke={1.6} aria-hidden="true" />
        <span>{group.name}</span>
        <ServerName group={group} />
        {isRemote(group) && (
          <>
            <OriginMark row={group} /> <OtherOrigins row={group} />
          </>
        )}
      </span>
    ),
  },
  { id: 'enabled', title: 'Status', width: '108px', sort: 'enabled', cell: (group) => <GroupBadge group={group} /> },
  {
    id: 'rank',
    title: 'Rank',
    width: '72px',
    sort: 'rank',
    cell: (group) => (isRemote(group) ? emptyCell : <span className="cell-number">{group.rank}</span>),
  },
  {
    id: 'members',
    title: 'Members',
    width: '88px',
    sort: 'members',
    cell: (group) => <span className="cell-number">{count(group.members)}</span>,
  },
  {
    id: 'description',
    title: 'Description',
    width: 'minmax(180px, 1.6fr)',
    cell: (group) => group.description || emptyCell,
  },
  {
    id: 'rights',
    title: 'Rights',
    width: 'minmax(160px, 3fr)',
    cell: (group) => (isRemote(group) ? keptOnServer : <span className="cell-muted">{rightsText(group.rights)}</span>),
  },
  {
    id: 'kind',
    title: 'Type',
    width: '100px',
    cell: (group) => (group.predefined ? 'Predefined' : isRemote(group) ? 'SEP sesam' : 'Custom'),
  },
]

function Card({ group }: { group: Group }) {
  return (
    <>
      <span className="card-name">
        {group.name} <OriginMark row={group} /> {!group.enabled && <GroupBadge group={group} />}
      </span>
      <span>{!isRemote(group) && plural(group.members, 'member')}</span>
      <span className="card-note">
        {group.description || (isRemote(group) ? 'SEP sesam' : rightsText(group.rights))}
      </span>
      <span className="card-side">{!isRemote(group) && `rank ${group.rank}`}</span>
    </>
  )
}

/** Lists the groups and their rights. */
export function GroupsPage() {
  const [search, setSearch] = useSearchState(groupSearch)
  const { q, enabled, origin, sort } = search
  const params = useMemo(
    () => ({ q: q || undefined, enabled, origin, sort: thenByName(sort) }),
    [q, enabled, origin, sort],
  )
  const list = useList(listing, params)
  const [editing, setEditing] = useState<Group>()
  const [removing, setRemoving] = useState<Group[]>([])
  const cannotWrite = useDisabledReason('groups:write')
  const liveText = useLiveText()
  const filtered = q !== '' || enabled.length > 0 || origin.length > 0
  const clear = () => setSearch({ q: '', enabled: [], origin: [] })
  return (
    <Page
      title="Groups & rights"
      note={`Groups define what their members can do · ${liveText}`}
      actions={
        <Action
          variant="filled"
          leftSection={<IconPlus size={16} />}
          onClick={() => setSearch({ edit: newObject, group: '' }, { push: true })}
          disabledReason={cannotWrite}
        >
          Create group
        </Action>
      }
      fullHeight
    >
      <div className="card card-fills">
        <FilterBar
          hint="Name, ID or description"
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
          <OriginFilter values={origin} onChange={setSearch} />
        </FilterBar>
        <DataGrid
          noun="group"
          list={list}
          columns={columns}
          card={(group) => <Card group={group} />}
          nameOf={(group) => group.name}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          onOpen={(group) => setSearch({ group: refOf(group) }, { push: true })}
          openedId={list.rows.find((group) => refOf(group) === search.group || group.id === search.group)?.id}
          filtered={filtered}
          onClear={clear}
          empty={<Empty title="No groups yet" />}
        />
      </div>
      <GroupDrawer
        group={search.group}
        onClose={() => setSearch({ group: '' }, { push: true })}
        onEdit={setEditing}
        onRemove={(group) => {
          setRemoving([group])
          setSearch({ group: '' }) // the drawer must not request a removed group
        }}
      />
      <GroupForm
        desk={search.desk}
        group={search.edit === newObject ? 'new' : editing}
        onClose={() =>
          search.edit === newObject ? setSearch({ edit: '', desk: [] }, { push: true }) : setEditing(undefined)
        }
      />
      <RemoveDialog
        singularNoun="group"
        objects={removing}
        remove={(group) => unwrap(api.DELETE('/v1/groups/{group}', { params: { path: { group } } }))}
        onClose={() => setRemoving([])}
        onDone={() => setRemoving([])}
      >
        <p>You can only remove a group without members. It is also removed from access lists.</p>
      </RemoveDialog>
    </Page>
  )
}

interface DrawerProps {
  group: string
  onClose: () => void
  onEdit: (group: Group) => void
  onRemove: (group: Group) => void
}

function GroupDrawer({ group, onClose, onEdit, onRemove }: DrawerProps) {
  const query = useQuery({
    ...objectQuery('groups', group, (group) => unwrap(api.GET('/v1/groups/{group}', { params: { path: { group } } }))),
    refetchInterval: ({ state }) => pollInterval(state.data ? [state.data] : []),
  })
  return (
    <DetailsDrawer name={group} query={query} size={560} onClose={onClose} title={(data) => data?.name ?? group}>
      {(data) =>
        isRemote(data) ? <RemoteDetails group={data} /> : <Body group={data} onEdit={onEdit} onRemove={onRemove} />
      }
    </DetailsDrawer>
  )
}

/** Disables a group, or enables it again. */
function EnableAction({ group }: { group: Group }) {
  const cannotWrite = useDisabledReason('groups:write')
  const cannotGrant = useDisabledReason('users:write')
  const superusersReason = group.id === 'superusers' ? 'Superusers can’t be disabled.' : undefined
  const [asking, setAsking] = useState(false)
  const change = async (enabled: boolean) => {
    const params = { path: { group: group.id } }
    const saved = await unwrap(api.PATCH('/v1/groups/{group}', { params, body: { enabled } }))
    reportGroupChange(`Group ${group.name} ${enabled ? 'enabled' : 'disabled'}.`, saved)
  }
  const servers = group.accounts.filter(({ managed }) => managed).map(({ server }) => server)

  return (
    <>
      <Action
        {...(group.enabled ? { onClick: () => setAsking(true) } : { send: () => change(true) })}
        disabledReason={cannotWrite ?? (group.enabled ? superusersReason : cannotGrant)}
      >
        {group.enabled ? 'Disable…' : 'Enable'}
      </Action>
      <ConfirmTyped
        opened={asking}
        onClose={() => setAsking(false)}
        title={`Disable ${group.name}?`}
        phrase={group.members > 0 || servers.length > 0 ? group.name : undefined}
        confirmLabel="Disable"
        onConfirm={() => change(false)}
      >
        <p>Its members lose the rights and the access that it gives them.</p>
        <Members group={group} />
        {servers.length > 0 && <p>It is also disabled on {servers.join(', ')}, for all accounts that have it there.</p>}
      </ConfirmTyped>
    </>
  )
}

function Body({ group, onEdit, onRemove }: { group: Group } & Pick<DrawerProps, 'onEdit' | 'onRemove'>) {
  const cannotWrite = useDisabledReason('groups:write')
  const predefinedReason = group.predefined ? 'Predefined groups can’t be removed.' : undefined
  const hasMembersReason = group.members > 0 ? 'Remove its members from the group first.' : undefined
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action onClick={() => onEdit(group)} disabledReason={cannotWrite}>
          Edit
        </Action>
        <EnableAction group={group} />
        <Link to="/users" search={{ group: group.name }} className="drawer-link">
          Members
        </Link>
        <Action
          variant="subtle"
          color="danger"
          onClick={() => onRemove(group)}
          disabledReason={cannotWrite ?? predefinedReason ?? hasMembersReason}
        >
          Remove…
        </Action>
      </div>
      <Details
        rows={[
          ['Status', group.enabled ? 'enabled' : 'disabled: it gives its members no rights and no access'],
          ['Description', group.description || '–'],
          ['Rank', String(group.rank)],
          ['Members', count(group.members)],
          ['Type', group.predefined ? 'predefined (its name and rights are fixed)' : 'custom'],
          ['External groups', group.external.join('; ') || 'none'],
          ['Claims', group.claims?.join('; ') || 'none'],
          ['Clients', limitSummary(group)],
          ['Second factor', group.require_factor ? 'required' : 'optional'],
          ['Group ID', <Code key="id">{group.id}</Code>],
          ['Changed', dateTime(group.updated_at)],
        ]}
      />
      <Roles group={group} />
      <h2>Rights</h2>
      <Matrix rights={group.rights} />
      <h2>Check the rights of a user</h2>
      <AccessCheck object="" right="backups:run" rights={allRights} />
    </div>
  )
}

function Roles({ group: { name, accounts } }: { group: Group }) {
  if (accounts.length === 0) return null
  return (
    <>
      <h2>Roles on servers</h2>
      <Accounts name={name} accounts={accounts} ofGroup />
    </>
  )
}

/** Read-only details of a group on a SEP sesam server. */
function RemoteDetails({ group }: { group: Group }) {
  return (
    <div className="drawer">
      <OriginNote row={group} />
      <Details
        rows={[['Description', group.description || '–'], ['Exists on', allOrigins(group)], ...originFacts(group)]}
      />
      <Roles group={group} />
    </div>
  )
}
