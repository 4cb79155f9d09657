import { MultiSelect, PasswordInput } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { User } from '../../api/types'
import { EventList } from '../../components/access/EventList'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { useEscape } from '../../components/dialog/useEscape'
import { FormFoot } from '../../components/form/FormFoot'
import { equal } from '../../components/form/merge'
import { useServerNames } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { useSend } from '../../components/form/useSend'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { Accounts } from '../../components/sesam/Accounts'
import { OriginNote, originFacts } from '../../components/sesam/OriginView'
import { isRemote, originName } from '../../components/sesam/origin'
import { capitalise, dateTime } from '../../text/format'
import { NoGroup } from './CreateUser'
import { UserBadge, type UserSync, userSyncText } from './columns'
import { Decisions } from './Decisions'
import { useGroups, useSetEnabled } from './hooks'
import { loginFacts, ResetFactors } from './LoginActions'
import { ServerFields } from './ServerFields'
import { accountsText, notifyUnreached, serversBody, serversDraft } from './servers'
import { Unended } from './Unended'

interface Props {
  /** Name or id; "" when the drawer is closed. */
  user: string
  onClose: () => void
  onRemove: (user: User) => void
}

/** Drawer with the details of one user. */
export function UserDrawer({ user, onClose, onRemove }: Props) {
  const query = useQuery({
    queryKey: keys.one('users', user),
    queryFn: () => unwrap(api.GET('/v1/users/{user}', { params: { path: { user } } })),
    enabled: user !== '',
    refetchInterval: ({ state }) => (state.data?.accounts.length ? 5000 : false),
  })
  return (
    <DetailsDrawer
      name={user}
      query={query}
      size={540}
      onClose={onClose}
      title={(data) => (
        <>
          {data?.name ?? user} {data && <UserBadge user={data} />}
        </>
      )}
    >
      {(data) =>
        isRemote(data) ? <RemoteDetails user={data} /> : <Body key={data.id} user={data} onRemove={onRemove} />
      }
    </DetailsDrawer>
  )
}

function Body({ user, onRemove }: { user: User; onRemove: (user: User) => void }) {
  const disabledReason = useDisabledReason('users:write')
  const setEnabled = useSetEnabled()
  const [editing, setEditing] = useState<'groups' | 'servers' | 'password'>()
  const hasServers = useServerNames().length > 0
  const done = () => setEditing(undefined)
  useEscape(editing !== undefined, done)
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action onClick={() => void setEnabled([user], !user.enabled)} disabledReason={disabledReason}>
          {user.enabled ? 'Disable' : 'Enable'}
        </Action>
        {!user.provider && (
          <>
            <Action onClick={() => setEditing('groups')} disabledReason={disabledReason}>
              Edit groups
            </Action>
            {hasServers && (
              <Action onClick={() => setEditing('servers')} disabledReason={disabledReason}>
                Edit servers
              </Action>
            )}
            <Action onClick={() => setEditing('password')} disabledReason={disabledReason}>
              Set password
            </Action>
          </>
        )}
        <ResetFactors user={user} />
        <Action variant="subtle" color="danger" onClick={() => onRemove(user)} disabledReason={disabledReason}>
          Remove…
        </Action>
      </div>
      {!user.enabled && <Unended users={[user]} />}
      {(editing === 'groups' || editing === 'servers') && (
        <Access key={editing} part={editing} user={user} onDone={done} />
      )}
      {editing === 'password' && <Password user={user} onDone={done} />}
      <Details
        rows={[
          ['User ID', <Code key="id">{user.id}</Code>],
          ['Full name', user.full_name || '–'],
          ['E-mail', user.email || '–'],
          ['Groups', user.groups.join(', ') || 'none'],
          ['Origin', originName(user.origin)],
          ...(hasServers ? [['Servers', serversText(user)] as [string, string]] : []),
          ['Sync', userSyncText[user.sync as UserSync] ?? user.sync],
          ...(user.pending ? [['Not in effect on', user.pending.join(', ')] as [string, string]] : []),
          ...passwordFacts(user),
          ...loginFacts(user),
          ['Created', dateTime(user.created_at)],
          ['Changed', dateTime(user.updated_at)],
        ]}
      />
      <ServerAccounts user={user} />
      <h2>Recent events</h2>
      <Events user={user} />
    </div>
  )
}

function serversText(user: User): string {
  const { all_servers, accounts } = serversDraft(user)
  return [all_servers && 'all', accountsText(accounts)].filter(Boolean).join('; ') || 'none'
}

function ServerAccounts({ user }: { user: User }) {
  if (user.accounts.length === 0) return null
  return (
    <>
      <h2>Accounts on servers</h2>
      <Accounts name={user.name} waiting={user.waiting} accounts={user.accounts} />
      <div className="drawer-actions">
        <Decisions users={[user]} button={Action} />
      </div>
    </>
  )
}

/** Describes which servers don't have the latest password yet. */
function passwordFacts({ waiting, waiting_until: until }: User): [string, string][] {
  if (!waiting) return []
  const servers = waiting.join(', ')
  return [
    [
      'Password',
      until
        ? `The latest password is not on ${servers} yet`
        : `The latest password is not on ${servers} yet. It is sent at the user’s next login here, or when you set it.`,
    ],
  ]
}

/** Read-only details of a user that exists only on SEP sesam servers. */
function RemoteDetails({ user }: { user: User }) {
  return (
    <div className="drawer">
      <OriginNote row={user} />
      <Details
        rows={[
          ['Full name', user.full_name || '–'],
          ['Groups', user.groups.join(', ') || 'none'],
          ...originFacts(user),
        ]}
      />
      <ServerAccounts user={user} />
    </div>
  )
}

interface EditProps {
  user: User
  onDone: () => void
}

const draftOf = (user: User) => ({ groups: user.groups, ...serversDraft(user) })
const texts = { accounts: { label: 'Servers', show: accountsText } }

/** Edits the groups or servers of a user. Unchanged groups are not sent, because all accounts would get them. */
function Access({ user, part, onDone }: EditProps & { part: 'groups' | 'servers' }) {
  const queries = useQueryClient()
  const groups = useGroups()
  const form = useDraft(`users/${user.id}/${part}`, draftOf(user))
  const { groups: values } = form.values
  const ownGroups = serversDraft(user).accounts.filter(({ follow }) => !follow)
  const { busy, problem, send } = useSend()

  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async (requestKey) => {
      const params = { path: { user: user.id } }
      const saved = await form.save(requestKey, {
        read: () => unwrap(api.GET('/v1/users/{user}', { params })),
        draftOf,
        write: async ({ current, before, after, headers }) => {
          const isSame =
            part === 'groups' ? equal(before.groups.toSorted(), after.groups.toSorted()) : equal(before, after)
          const body = part === 'groups' ? { groups: after.groups } : { servers: serversBody(before, after) }
          return isSame ? current : unwrap(api.PATCH('/v1/users/{user}', { params, body, headers }))
        },
      })

      await queries.invalidateQueries({ queryKey: keys.all('users') })
      notifySuccess(`${capitalise(part)} of ${user.name} updated.`)
      notifyUnreached([saved])
      form.forget()
      onDone()
    })
  }

  return (
    <form className="dialog drawer-form" onSubmit={submit}>
      {part === 'servers' ? (
        <ServerFields values={form.values} onChange={form.set} />
      ) : (
        <>
          <MultiSelect
            label="Groups"
            data={groups.map((group) => group.name)}
            value={values}
            onChange={(groups) => form.set({ groups })}
            searchable
            hidePickedOptions
          />
          {values.length === 0 && <NoGroup name={user.name} />}
          {ownGroups.length > 0 && (
            <p className="drawer-reason">A change also replaces the groups on {accountsText(ownGroups)}.</p>
          )}
        </>
      )}
      <FormFoot submitLabel="Save" busy={busy} problem={problem} draft={form} texts={texts} onCancel={onDone} />
    </form>
  )
}

function Password({ user, onDone }: EditProps) {
  const queries = useQueryClient()
  const [password, setPassword] = useState('')
  const { busy, problem, send } = useSend()

  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async () => {
      await unwrap(api.PATCH('/v1/users/{user}', { params: { path: { user: user.id } }, body: { password } }))

      await queries.invalidateQueries({ queryKey: keys.all('users') })
      notifySuccess(`Password of ${user.name} set.`)
      notifyUnreached([user])
      onDone()
    })
  }

  return (
    <form className="dialog drawer-form" onSubmit={submit}>
      <PasswordInput
        label="New password"
        description="At least 12 characters. The user’s sessions will end."
        autoComplete="new-password"
        value={password}
        onChange={(event) => setPassword(event.currentTarget.value)}
        error={problem?.fields.password}
        visibilityToggleButtonProps={{ 'aria-label': 'Show password' }}
        data-autofocus
      />
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={password === ''}
        problem={problem}
        fields={['password']}
        onCancel={onDone}
      />
    </form>
  )
}

function Events({ user }: { user: User }) {
  const cannotReadEvents = useDisabledReason('events:read')
  const query = { object: [user.id], sort: '-created_at', limit: 20 }
  const events = useQuery({
    queryKey: keys.top('events', query),
    queryFn: () => unwrap(api.GET('/v1/events', { params: { query } })),
    enabled: cannotReadEvents === undefined,
  })
  if (cannotReadEvents !== undefined) return <p className="cell-muted">{cannotReadEvents}</p>
  if (events.error) return <ErrorPanel problem={asProblem(events.error)} onRetry={() => void events.refetch()} />
  return <EventList events={events.data?.items ?? []} loading={events.isPending} />
}
