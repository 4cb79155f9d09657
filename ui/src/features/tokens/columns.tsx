import type { APIToken, JoinToken } from '../../api/types'
import { useNow } from '../../components/hooks'
import type { Column } from '../../components/list/column'
import { roleList } from '../../components/nodes/roles'
import { Ago } from '../../components/page/Ago'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, tokenStates } from '../../components/status/states'
import { expiryOf, tokenState, usesText } from './state'

export function TokenBadge({ token }: { token: APIToken | JoinToken }) {
  const now = useNow()
  return <StateBadge look={lookOf(tokenStates, tokenState(token, now))} />
}

function Expiry({ at }: { at: string | null }) {
  return at ? <Ago at={at} /> : <>never</>
}

export function tokenName(token: APIToken | JoinToken): string {
  return token.name || 'No description'
}

const name = <T extends APIToken | JoinToken>(): Column<T> => ({
  id: 'name',
  title: 'Description',
  width: 'minmax(160px, 1.5fr)',
  sort: 'name',
  cell: (token) => (token.name ? <b>{token.name}</b> : <span className="cell-muted">{tokenName(token)}</span>),
})
const state = <T extends APIToken | JoinToken>(): Column<T> => ({
  id: 'state',
  title: 'State',
  width: '112px',
  cell: (token) => <TokenBadge token={token} />,
})
const times = <T extends APIToken | JoinToken>(): Column<T>[] => [
  {
    id: 'expires',
    title: 'Expires',
    width: '100px',
    sort: 'expires_at',
    cell: (token) => (
      <span className="cell-number">
        <Expiry at={expiryOf(token)} />
      </span>
    ),
  },
  {
    id: 'created',
    title: 'Created',
    width: '100px',
    sort: 'created_at',
    cell: (token) => (
      <span className="cell-muted cell-number">
        <Ago at={token.created_at} />
      </span>
    ),
  },
  { id: 'creator', title: 'Created by', width: 'minmax(100px, 1fr)', cell: (token) => token.creator },
  {
    id: 'last_use',
    title: 'Last use',
    width: '100px',
    cell: (token) => (
      <span className="cell-muted cell-number">
        {token.last_used_at ? <Ago at={token.last_used_at} /> : 'none known'}
      </span>
    ),
  },
  {
    id: 'id',
    title: 'Token ID',
    width: 'minmax(200px, 1.2fr)',
    cell: (token) => <span className="cell-mono">{token.id}</span>,
  },
]

export const joinColumns: Column<JoinToken>[] = [
  name(),
  state(),
  { id: 'roles', title: 'Roles', width: 'minmax(160px, 1.5fr)', cell: (token) => roleList(token.roles) },
  {
    id: 'used',
    title: 'Used',
    width: '80px',
    cell: (token) => <span className="cell-number">{usesText(token)}</span>,
  },
  ...times<JoinToken>(),
]

export const apiColumns: Column<APIToken>[] = [
  name(),
  state(),
  { id: 'user', title: 'User', width: 'minmax(120px, 1fr)', cell: (token) => token.user },
  ...times<APIToken>(),
]

/** Card layout for narrow screens. */
export function TokenCard({ token }: { token: APIToken | JoinToken }) {
  return (
    <>
      <span className="card-name">{tokenName(token)}</span>
      <span>
        <TokenBadge token={token} />
      </span>
      <span className="card-note">
        {'roles' in token ? `${roleList(token.roles)}, used ${usesText(token)}` : `for ${token.user}`}
      </span>
      <span className="card-side">
        <Expiry at={expiryOf(token)} />
      </span>
    </>
  )
}
