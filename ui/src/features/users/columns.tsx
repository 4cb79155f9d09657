import type { User } from '../../api/types'
import { IconUser } from '../../components/icons'
import type { Column } from '../../components/list/column'
import { Ago } from '../../components/page/Ago'
import { OriginMark, OtherOrigins } from '../../components/sesam/OriginView'
import { isRemote, originName } from '../../components/sesam/origin'
import { ServerNames } from '../../components/sesam/ServerNames'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, switchStates, syncStates } from '../../components/status/states'

export function UserBadge({ user }: { user: Pick<User, 'enabled' | 'suspended'> }) {
  if (user.enabled && user.suspended)
    return <StateBadge look={{ ...switchStates.paused, word: 'Suspended' }} title={user.suspended} />
  return <StateBadge look={user.enabled ? switchStates.enabled : switchStates.disabled} />
}

/** Sync states of a user on managed SEP sesam servers. */
export const userSyncText = {
  'in-step': 'In sync',
  waiting: 'Password pending',
  drift: 'Drifted',
  partial: 'Partly synced',
  unreachable: 'Server unreachable',
  reserved: 'Reserved name',
  standalone: 'Standalone',
}
export type UserSync = keyof typeof userSyncText

/** Says whether a user is the same on all managed servers, and names the others. */
function UserSyncBadge({ user }: { user: User }) {
  const look = lookOf(syncStates, user.sync)
  const title = user.pending && `Not in effect on ${user.pending.join(', ')}`
  return <StateBadge look={{ ...look, word: userSyncText[user.sync as UserSync] ?? look.word }} title={title} />
}

/** Names the servers on which an account with the user's name differs. */
function Differences({ user }: { user: User }) {
  const servers = [...new Set(user.accounts.filter(({ differs }) => differs).map(({ server }) => server))]
  return (
    servers.length > 0 && (
      <span className="cell-warn account-differences">
        Differs on <ServerNames servers={servers} brief />
      </span>
    )
  )
}

/** Names the servers whose account has the other status, since the filter finds the user by that too. */
function OtherStatus({ user }: { user: User }) {
  const others = user.accounts.filter(
    ({ state, enabled }) => !['missing', 'unknown'].includes(state) && enabled !== user.enabled,
  )
  return (
    others.length > 0 && (
      <span className="cell-warn account-differences">
        {user.enabled ? 'Disabled' : 'Enabled'} on <ServerNames servers={others.map(({ server }) => server)} brief />
      </span>
    )
  )
}

const hasServerGroups = (user: User) => user.accounts.some(({ groups }) => groups.length > 0)

/** The ids of a server's users differ only in their last part. */
const shortId = (id: string) => id.replace(/^.*\./, '…')

/** The columns of the list of users. */
export const userColumns: Column<User>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(150px, 1.2fr)',
    sort: 'name',
    cell: (user) => (
      <span className="cell-name">
        <IconUser size={16} stroke={1.6} aria-hidden="true" />
        <span>{user.name}</span>
      </span>
    ),
  },
  {
    id: 'enabled',
    title: 'Status',
    width: 'minmax(108px, 0.9fr)',
    sort: 'enabled',
    cell: (user) => (
      <>
        <UserBadge user={user} />
        <OtherStatus user={user} />
      </>
    ),
  },
  {
    id: 'groups',
    title: 'Groups',
    width: 'minmax(150px, 1.6fr)',
    cell: (user) =>
      user.groups.join(', ') || (
        <span className="cell-muted">{hasServerGroups(user) ? 'only on servers' : 'none'}</span>
      ),
  },
  {
    id: 'sync',
    title: 'Sync',
    width: '180px',
    cell: (user) => (
      <>
        <UserSyncBadge user={user} />
        <Differences user={user} />
      </>
    ),
  },
  {
    id: 'full_name',
    title: 'Full name',
    width: 'minmax(110px, 1fr)',
    sort: 'full_name',
    cell: (user) => user.full_name || <span className="cell-muted">–</span>,
  },
  {
    id: 'origin',
    title: 'Origin',
    width: 'minmax(110px, 0.8fr)',
    sort: 'origin',
    cell: (user) => (
      <>
        {isRemote(user) ? <OriginMark row={user} prefix="" /> : (user.provider ?? originName(user.origin))}{' '}
        <OtherOrigins row={user} />
      </>
    ),
  },
  {
    id: 'created',
    title: 'Created',
    width: '92px',
    sort: 'created_at',
    cell: (user) => (
      <span className="cell-muted cell-number">
        <Ago at={user.created_at} />
      </span>
    ),
  },
  {
    id: 'id',
    title: 'ID',
    width: 'minmax(120px, 1fr)',
    cell: (user) => (
      <span className="cell-mono" title={user.id}>
        {shortId(user.id)}
      </span>
    ),
  },
]

/** The columns for a grid without SEP sesam servers. */
export const columnsWithoutSync = userColumns.filter(({ id }) => id !== 'sync')

/** Card layout for narrow screens. */
export function UserCard({ user }: { user: User }) {
  return (
    <>
      <span className="card-name">
        {user.name} <OriginMark row={user} />
      </span>
      <span>
        <UserBadge user={user} />
      </span>
      <span className="card-note">
        {user.groups.join(', ') || (hasServerGroups(user) ? 'Groups only on servers' : 'No groups')}{' '}
        <Differences user={user} /> <OtherStatus user={user} />
      </span>
      <span className="card-side">
        <Ago at={user.created_at} />
      </span>
    </>
  )
}
