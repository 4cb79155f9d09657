import { MultiSelect, PasswordInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys, objectQuery } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { User } from '../../api/types'
import { EventList } from '../../components/access/EventList'
import { useSend } from '../../components/change/useSend'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { useEscape } from '../../components/dialog/useEscape'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { equal } from '../../components/form/merge'
import { useServerNames } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Accounts } from '../../components/sesam/Accounts'
import { OriginNote, originFacts } from '../../components/sesam/OriginView'
import { isRemote, originName } from '../../components/sesam/origin'
import { capitalise, dateTime } from '../../text/format'
import { NoGroup } from './CreateUser'
import { enableUsers, reportUserChange } from './change'
import { UserBadge, type UserSync, userSyncText } from './columns'
import { Decisions } from './Decisions'
import { useGroups } from './hooks'
import { loginFacts, ResetFactors } from './LoginActions'
import { ProfileForm } from './ProfileForm'
import { ServerFields } from './ServerFields'
import { accountsText, serversBody, serversDraft } from './servers'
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
    ...objectQuery('users', user, (user) => unwrap(api.GET('/v1/users/{user}', { params: { path: { user } } }))),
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
  const [editing, setEditing] = useState<'profile' | 'groups' | 'servers' | 'password'>()
  const hasServers = useServerNames().length > 0
  const done = () => setEditing(undefined)
  useEscape(editing !== undefined, done)
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action send={() => enableUsers([user], !user.enabled)} disabledReason={disabledReason}>
          {user.enabled ? 'Disable' : 'Enable'}
        </Action>
        {!user.provider && (
          <>
            <Action onClick={() => setEditing('profile')} disabledReason={disabledReason}>
              Edit name and e-mail
            </Action>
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
      {editing === 'profile' && <ProfileForm user={user} onDone={done} />}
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
  const groups = useGroups()
  const form = useDraft(`users/${user.id}/${part}`, draftOf(user))
  const { groups: values } = form.values
  const ownGroups = serversDraft(user).accounts.filter(({ follow }) => !follow)
  const { busy, problem, send } = useSend()

  const submit = () =>
    send(async () => {
      const params = { path: { user: user.id } }
      const saved = await form.save({
        read: () => unwrap(api.GET('/v1/users/{user}', { params })),
        draftOf,
        write: async ({ current, before, after, headers }) => {
          const isSame =
            part === 'groups' ? equal(before.groups.toSorted(), after.groups.toSorted()) : equal(before, after)
          const body = part === 'groups' ? { groups: after.groups } : { servers: serversBody(before, after) }
          return isSame ? current : unwrap(api.PATCH('/v1/users/{user}', { params, body, headers }))
        },
      })

      reportUserChange(`${capitalise(part)} of ${user.name} updated.`, saved)
      form.forget()
      onDone()
    })

  return (
    <ChangeForm name="user-access" className="dialog drawer-form" onSubmit={submit}>
      {part === 'servers' ? (
        <ServerFields values={form.values} onChange={form.set} />
      ) : (
        <>
          <MultiSelect
            label="Groups"
            data={groups.map((group) => group.name)}
            value={values}
            onChange={(groups) => form.set({ groups })}
            error={problem?.fields.groups}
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
    </ChangeForm>
  )
}

function Password({ user, onDone }: EditProps) {
  const [password, setPassword] = useState('')
  const { busy, problem, send } = useSend()

  const submit = () =>
    send(async () => {
      const params = { path: { user: user.id } }
      const saved = await unwrap(api.PATCH('/v1/users/{user}', { params, body: { password } }))

      reportUserChange(`Password of ${user.name} set.`, saved)
      onDone()
    })

  return (
    <ChangeForm name="user-password" className="dialog drawer-form" onSubmit={submit}>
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
      <FormFoot submitLabel="Save" busy={busy} disabled={password === ''} problem={problem} onCancel={onDone} />
    </ChangeForm>
  )
}

function Events({ user }: { user: User }) {
  const query = { object: [user.id], sort: '-created_at', limit: 20 }
  const events = useQuery({
    queryKey: keys.top('events', query),
    queryFn: () => unwrap(api.GET('/v1/events', { params: { query } })),
  })
  if (events.error) return <ErrorPanel problem={asProblem(events.error)} onRetry={() => void events.refetch()} />
  return <EventList events={events.data?.items ?? []} loading={events.isPending} />
}
