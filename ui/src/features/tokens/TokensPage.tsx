import { SegmentedControl } from '@mantine/core'
import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { type Listing, useList } from '../../api/list'
import { useDisabledReason, useRight } from '../../api/session'
import type { APIToken, JoinToken } from '../../api/types'
import { limitSummary } from '../../components/access/LimitFields'
import { sendEach } from '../../components/change/sendEach'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Drawer } from '../../components/dialog/Dialog'
import { IconPlus } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import type { Column } from '../../components/list/column'
import { DataGrid } from '../../components/list/DataGrid'
import { FilterBar } from '../../components/list/FilterBar'
import { useSelection } from '../../components/list/useSelection'
import { roleList } from '../../components/nodes/roles'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { newObject } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { dateTime, plural } from '../../text/format'
import { CreateToken } from './CreateToken'
import { apiColumns, joinColumns, TokenBadge, TokenCard, tokenName } from './columns'
import { tokenSearch } from './search'
import { expiryOf, usesText } from './state'

type Kind = 'join' | 'api'
type Token = JoinToken | APIToken

interface Params {
  q?: string
  revoked?: string[]
  sort: string
}

const refreshInterval = 10_000 // the event stream does not report tokens
const rules = { pollInterval: refreshInterval, matches: () => true, mayMoveRow: () => false }
const listings: Record<Kind, Listing<Token, Params>> = {
  join: { ...rules, noun: 'join-tokens', fetch: (query) => unwrap(api.GET('/v1/join-tokens', { params: { query } })) },
  api: { ...rules, noun: 'api-tokens', fetch: (query) => unwrap(api.GET('/v1/api-tokens', { params: { query } })) },
}
const columns = { join: joinColumns as Column<Token>[], api: apiColumns as Column<Token>[] }
const descriptions = {
  join: 'Join tokens let new nodes join the grid',
  api: 'API tokens let programs act on behalf of a user',
}

/** Lists join tokens and API tokens. */
export function TokensPage() {
  const [search, setSearch] = useSearchState(tokenSearch)
  const seesAll = useRight('tokens:read')
  const kind = seesAll ? search.kind : 'api'
  const cannotWrite = useDisabledReason(kind === 'api' ? 'self' : 'tokens:write')
  const openCreateForm = () => setSearch({ edit: newObject }, { push: true })
  const verb = kind === 'join' ? 'Create join token' : 'Create API token'
  return (
    <Page
      title="Tokens"
      note={descriptions[kind]}
      actions={
        <>
          {seesAll && (
            <SegmentedControl
              size="xs"
              aria-label="Type of tokens"
              data={[
                { value: 'join', label: 'Join tokens' },
                { value: 'api', label: 'API tokens' },
              ]}
              value={kind}
              onChange={(value) => setSearch({ kind: value, q: '', sort: '-created_at' }, { push: true })}
            />
          )}
          <Action
            variant="filled"
            leftSection={<IconPlus size={16} />}
            onClick={openCreateForm}
            disabledReason={cannotWrite}
          >
            {verb}
          </Action>
        </>
      }
      fullHeight
    >
      <Tokens key={kind} kind={kind} onMake={openCreateForm} verb={verb} />
      <CreateToken
        kind={search.edit === newObject ? kind : undefined}
        onClose={() => setSearch({ edit: '' }, { push: true })}
      />
    </Page>
  )
}

function Tokens({ kind, verb, onMake }: { kind: Kind; verb: string; onMake: () => void }) {
  const [search, setSearch] = useSearchState(tokenSearch)
  const { q, show, sort } = search
  const params = useMemo(
    () => ({ q: q || undefined, ...(show === 'good' && { revoked: ['false'] }), sort }),
    [q, show, sort],
  )
  const list = useList(listings[kind], params)
  const cannotWrite = useDisabledReason(kind === 'api' ? 'self' : 'tokens:write')
  const selection = useSelection(listings[kind].noun, list)
  const [openedId, setOpenedId] = useState('')
  const opened = list.rows.find(({ id }) => id === openedId)
  const [revoking, setRevoking] = useState<Token[]>([])
  const chosen = selection.rows.filter((token) => !token.revoked)
  const filtered = q !== '' || show !== 'good'
  const clear = () => setSearch({ q: '', show: 'good' })
  return (
    <div className="card card-fills">
      <FilterBar
        hint="Description or ID"
        text={q}
        onText={(text) => setSearch({ q: text })}
        filtered={filtered}
        onClear={clear}
      >
        <SegmentedControl
          size="xs"
          aria-label="Revocation"
          data={[
            { value: 'good', label: 'Not revoked' },
            { value: 'all', label: 'All' },
          ]}
          value={show}
          onChange={(value) => setSearch({ show: value })}
        />
      </FilterBar>
      <DataGrid
        noun={kind === 'join' ? 'join token' : 'API token'}
        list={list}
        columns={columns[kind]}
        card={(token) => <TokenCard token={token} />}
        nameOf={tokenName}
        sort={sort}
        onSort={(field) => setSearch({ sort: field })}
        selection={selection}
        onOpen={({ id }) => setOpenedId(id)}
        openedId={opened?.id}
        filtered={filtered}
        onClear={clear}
        empty={
          <Empty title="No tokens yet" action={verb} onAction={onMake} disabledReason={cannotWrite}>
            {descriptions[kind]}.
          </Empty>
        }
      />
      <BulkBar selection={selection}>
        <BulkAction danger onClick={() => setRevoking(chosen)} only={chosen} disabledReason={cannotWrite}>
          Revoke
        </BulkAction>
        {chosen.length === 0 && <span>Revoked already</span>}
      </BulkBar>
      <TokenDrawer
        cannotWrite={cannotWrite}
        token={opened}
        onClose={() => setOpenedId('')}
        onRevoke={(token) => {
          setRevoking([token])
          setOpenedId('')
        }}
      />
      <RevokeDialog kind={kind} tokens={revoking} onClose={() => setRevoking([])} onDone={selection.select} />
    </div>
  )
}

function permissions(token: APIToken): [string, string][] {
  return [
    ['User', token.user],
    ['Rights', token.rights?.length ? token.rights.join(', ') : `All that ${token.user} has`],
    ['Clients', limitSummary(token)],
  ]
}

function TokenDrawer({
  token,
  cannotWrite,
  onClose,
  onRevoke,
}: {
  cannotWrite: string | undefined
  token: Token | undefined
  onClose: () => void
  onRevoke: (token: Token) => void
}) {
  return (
    <Drawer
      opened={token !== undefined}
      onClose={onClose}
      size={470}
      title={
        <span className="drawer-title">
          {token && (
            <>
              {tokenName(token)} <TokenBadge token={token} />
            </>
          )}
        </span>
      }
    >
      {token && (
        <div className="drawer">
          <div className="drawer-actions">
            <Action
              variant="subtle"
              color="danger"
              onClick={() => onRevoke(token)}
              disabledReason={token.revoked ? 'Already revoked.' : cannotWrite}
            >
              Revoke…
            </Action>
          </div>
          <Details
            rows={[
              ...('roles' in token
                ? ([
                    ['Roles', roleList(token.roles)],
                    ['Used', usesText(token)],
                  ] as [string, string][])
                : permissions(token)),
              ['Expires', token.expires_at && expiryOf(token) ? dateTime(token.expires_at) : 'never'],
              ['Created', dateTime(token.created_at) + (token.creator ? ` by ${token.creator}` : '')],
              ['Last use', token.last_used_at ? dateTime(token.last_used_at) : 'none known'],
              ['Token ID', <Code key="id">{token.id}</Code>],
            ]}
          />
          <p className="cell-muted">The token was shown only once, when it was created. It can’t be displayed again.</p>
        </div>
      )}
    </Drawer>
  )
}

interface RevokeProps {
  kind: Kind
  tokens: Token[]
  onClose: () => void
  onDone: (failed: string[]) => void
}

function RevokeDialog({ kind, tokens, onClose, onDone }: RevokeProps) {
  const named = tokens.map((token) => ({ id: token.id, name: token.name || token.id }))
  const confirm = async () => {
    const failed = await sendEach(
      named,
      (n) => `${plural(n, 'token')} revoked.`,
      (token) => {
        const params = { params: { path: { token } } }
        return unwrap(
          kind === 'join'
            ? api.DELETE('/v1/join-tokens/{token}', params)
            : api.DELETE('/v1/api-tokens/{token}', params),
        )
      },
    )
    onDone(failed)
  }
  return (
    <ConfirmTyped
      opened={tokens.length > 0}
      onClose={onClose}
      title={`Revoke ${tokens.length === 1 ? tokenName(tokens[0]!) : plural(tokens.length, 'token')}?`}
      objects={tokens.length > 1 ? named : undefined}
      confirmLabel="Revoke"
      onConfirm={confirm}
    >
      <p>
        {kind === 'join'
          ? 'No more nodes can join with it. Nodes that have already joined stay.'
          : 'Programs that use it lose access immediately.'}{' '}
        This can’t be undone.
      </p>
    </ConfirmTyped>
  )
}
