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
import { useDraft } from '../../components/form/useDraft'
import { useSend } from '../../components/form/useSend'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { allOrigins, OriginNote, originFacts } from '../../components/sesam/OriginView'
import { isRemote, originName } from '../../components/sesam/origin'
import { dateTime } from '../../text/format'
import { NoGroup } from './CreateUser'
import { UserBadge, type UserSync, userSyncText } from './columns'
import { useGroups, useSetEnabled } from './hooks'
import { loginFacts, ResetFactors } from './LoginActions'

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
  })
  return (
    <DetailsDrawer
      name={user}
      query={query}
      size={470}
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
  const [editing, setEditing] = useState<'groups' | 'password'>()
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
      {editing === 'groups' && <Groups user={user} onDone={done} />}
      {editing === 'password' && <Password user={user} onDone={done} />}
      <Details
        rows={[
          ['User ID', <Code key="id">{user.id}</Code>],
          ['Full name', user.full_name || '–'],
          ['E-mail', user.email || '–'],
          ['Groups', user.groups.join(', ') || 'none'],
          ['Origin', originName(user.origin)],
          ['Exists on', allOrigins(user)],
          ['Sync', userSyncText[user.sync as UserSync] ?? user.sync],
          ...(user.pending ? [['Not in effect on', user.pending.join(', ')] as [string, string]] : []),
          ...passwordFacts(user),
          ...loginFacts(user),
          ['Created', dateTime(user.created_at)],
          ['Changed', dateTime(user.updated_at)],
        ]}
      />
      <h2>Recent events</h2>
      <Events user={user} />
    </div>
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
        : `The latest password could not be set on ${servers} within a day. Set it again.`,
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
          ['Exists on', allOrigins(user)],
          ...originFacts(user),
        ]}
      />
    </div>
  )
}

interface EditProps {
  user: User
  onDone: () => void
}

function Groups({ user, onDone }: EditProps) {
  const queries = useQueryClient()
  const groups = useGroups()
  const form = useDraft(`users/${user.id}/groups`, { groups: user.groups })
  const { groups: values } = form.values
  const { busy, problem, send } = useSend()

  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async (requestKey) => {
      const params = { path: { user: user.id } }
      await form.save(requestKey, {
        read: () => unwrap(api.GET('/v1/users/{user}', { params })),
        draftOf: ({ groups }) => ({ groups }),
        write: ({ after, headers }) => unwrap(api.PATCH('/v1/users/{user}', { params, body: after, headers })),
      })

      await queries.invalidateQueries({ queryKey: keys.all('users') })
      notifySuccess(`Groups of ${user.name} updated.`)
      form.forget()
      onDone()
    })
  }

  return (
    <form className="dialog drawer-form" onSubmit={submit}>
      <MultiSelect
        label="Groups"
        data={groups.map((group) => group.name)}
        value={values}
        onChange={(groups) => form.set({ groups })}
        searchable
        hidePickedOptions
      />
      {values.length === 0 && <NoGroup name={user.name} />}
      <FormFoot submitLabel="Save" busy={busy} problem={problem} draft={form} onCancel={onDone} />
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
