import { SegmentedControl } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { type Listing, useList } from '../../api/list'
import { keys } from '../../api/queries'
import { useDisabledReason, useRight } from '../../api/session'
import type { APIToken, JoinToken } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Drawer } from '../../components/dialog/Dialog'
import { IconPlus } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import type { Column } from '../../components/list/column'
import { DataGrid } from '../../components/list/DataGrid'
import { FilterBar } from '../../components/list/FilterBar'
import { roleList } from '../../components/nodes/roles'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { Empty } from '../../components/page/Empty'
import { runForEach } from '../../components/page/notify'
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
const noSelection: ReadonlySet<string> = new Set()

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
  const [selected, setSelected] = useState(noSelection)
  const [opened, setOpened] = useState<Token>()
  const [revoking, setRevoking] = useState<Token[]>([])
  const chosen = list.rows.filter((token) => selected.has(token.id) && !token.revoked)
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
        selected={selected}
        onSelect={setSelected}
        onOpen={setOpened}
        openedId={opened?.id}
        filtered={filtered}
        onClear={clear}
        empty={
          <Empty title="No tokens yet" action={verb} onAction={onMake} disabledReason={cannotWrite}>
            {descriptions[kind]}.
          </Empty>
        }
      />
      <BulkBar selected={selected.size} onClear={() => setSelected(noSelection)}>
        <BulkAction
          danger
          onClick={() => setRevoking(chosen)}
          disabledReason={chosen.length === 0 ? 'The selected tokens are already revoked.' : cannotWrite}
        >
          Revoke
        </BulkAction>
      </BulkBar>
      <TokenDrawer
        cannotWrite={cannotWrite}
        token={opened}
        onClose={() => setOpened(undefined)}
        onRevoke={(token) => {
          setRevoking([token])
          setOpened(undefined)
        }}
      />
      <RevokeDialog
        kind={kind}
        tokens={revoking}
        onClose={() => setRevoking([])}
        onDone={(failed) => setSelected(new Set(failed))}
      />
    </div>
  )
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
                : ([['User', token.user]] as [string, string][])),
              ['Expires', token.expires_at && expiryOf(token) ? dateTime(token.expires_at) : 'never'],
              ['Created', dateTime(token.created_at)],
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
  const queries = useQueryClient()
  const confirm = async () => {
    const failed = await runForEach(
      tokens.map((token) => token.id),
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
    await queries.invalidateQueries({ queryKey: keys.all(kind === 'join' ? 'join-tokens' : 'api-tokens') })
    onDone(failed)
  }
  return (
    <ConfirmTyped
      opened={tokens.length > 0}
      onClose={onClose}
      title={`Revoke ${tokens.length === 1 ? tokenName(tokens[0]!) : plural(tokens.length, 'token')}?`}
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
