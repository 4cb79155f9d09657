import { MultiSelect } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { ACL } from '../../api/types'
import { useSend } from '../change/useSend'
import { ConfirmTyped } from '../dialog/ConfirmTyped'
import { useEscape } from '../dialog/useEscape'
import { ChangeForm } from '../form/ChangeForm'
import { FormFoot } from '../form/FormFoot'
import { useGroupNames, useUserNames } from '../form/names'
import { useDraft } from '../form/useDraft'
import { Action } from '../page/Action'
import { ErrorPanel } from '../page/ErrorPanel'
import { notifySuccess } from '../page/notify'
import { isRemote } from '../sesam/origin'
import { AccessCheck } from './AccessCheck'
import { AccessOnServers, KeptOnServers } from './AccessOnServers'

export type RestrictableKind = 'clients' | 'tasks' | 'schedules' | 'repositories'

interface Props {
  kind: RestrictableKind
  object: { id: string; name: string }
  /** The right that the access check selects at first. */
  right: string
}

/** Number of access lists fetched at once. If there are more, the single list is requested. */
const maxLists = 1000

/** Returns the access list of an object, or null if access is not restricted, as for most objects. */
async function accessOf(kind: RestrictableKind, object: Props['object']): Promise<ACL | null> {
  const lists = await unwrap(api.GET('/v1/acls', { params: { query: { kind: [kind], limit: maxLists } } }))
  const found = lists.items.find((acl) => acl.object === object.name && !isRemote(object))
  const mayBeCovered = isRemote(object) && lists.items.some((acl) => acl.on_servers)
  // Only the single list has its effect on servers.
  if (found ? !found.on_servers : !mayBeCovered && lists.total <= lists.items.length) return found ?? null
  try {
    return await unwrap(api.GET('/v1/acls/{kind}/{object}', { params: { path: { kind, object: object.id } } }))
  } catch (thrown) {
    if (asProblem(thrown).status === 404) return null
    throw thrown
  }
}

/** Shows and edits the access list of an object, and checks what a user can do with it. */
export function AccessList({ kind, object, right }: Props) {
  const cannotWrite = useDisabledReason('groups:write')
  const [open, setOpen] = useState<'edit' | 'remove'>()
  const acl = useQuery({
    queryKey: keys.one('acls', `${kind}/${object.id}`),
    queryFn: () => accessOf(kind, object),
  })
  if (acl.error)
    return <Frame>{<ErrorPanel problem={asProblem(acl.error)} onRetry={() => void acl.refetch()} />}</Frame>
  if (acl.data === undefined) return <Frame>{<p className="cell-muted">Loading…</p>}</Frame>
  const list = acl.data
  const close = () => setOpen(undefined)
  return (
    <Frame>
      <p>{accessText(list)}</p>
      <AccessOnServers servers={list?.servers} />
      {open === 'edit' ? (
        <Edit kind={kind} object={object} acl={list} onDone={close} />
      ) : (
        <div className="drawer-actions">
          <Action onClick={() => setOpen('edit')} disabledReason={cannotWrite}>
            {list ? 'Edit access' : 'Restrict access'}
          </Action>
          {list && (
            <Action variant="subtle" color="danger" onClick={() => setOpen('remove')} disabledReason={cannotWrite}>
              Remove restriction…
            </Action>
          )}
        </div>
      )}
      <AccessCheck object={`${kind}/${isRemote(object) ? object.id : object.name}`} right={right} />
      <RemoveRestrictionDialog kind={kind} object={object} acl={list} opened={open === 'remove'} onClose={close} />
    </Frame>
  )
}

function Frame({ children }: { children: React.ReactNode }) {
  return (
    <section className="access" aria-label="Access">
      <h2>Access</h2>
      {children}
    </section>
  )
}

/** Describes an access list in a sentence. */
export function accessText(acl: Pick<ACL, 'users' | 'groups' | 'on_servers' | 'servers'> | null): string {
  if (!acl) return 'Not restricted: group rights apply to this object as usual.'
  const who = [...acl.groups.map((group) => `group ${group}`), ...acl.users]
  const onServers =
    acl.on_servers && !acl.servers ? ' On SEP sesam servers, operators and administrators still see it.' : ''
  return who.length === 0
    ? `Restricted to groups with a rank of 80 or higher.${onServers}`
    : `Restricted to ${who.join(', ')}, within the rights of their groups.${onServers}`
}

function draftOf(acl: ACL | null) {
  return { users: acl?.users ?? [], groups: acl?.groups ?? [] }
}

function Edit({ kind, object, acl, onDone }: Pick<Props, 'kind' | 'object'> & { acl: ACL | null; onDone: () => void }) {
  const form = useDraft(`acls/${kind}/${object.id}`, draftOf(acl))
  const { users, groups } = form.values
  useEscape(true, onDone)
  const userNames = useUserNames()
  const groupNames = useGroupNames()
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const params = { path: { kind, object: object.id } }
      await form.save({
        read: () => accessOf(kind, object),
        draftOf,
        write: ({ after, headers }) => unwrap(api.PUT('/v1/acls/{kind}/{object}', { params, body: after, headers })),
      })

      notifySuccess(`Access to ${object.name} updated.`)
      form.forget()
      onDone()
    })
  return (
    <ChangeForm name="access-list" className="dialog drawer-form" onSubmit={submit}>
      <MultiSelect
        label="Groups"
        data={groupNames.map((g) => g.value)}
        value={groups}
        onChange={(groups) => form.set({ groups })}
        error={problem?.fields.groups}
        searchable
        hidePickedOptions
      />
      <MultiSelect
        label="Users"
        data={[...new Set([...userNames.map((u) => u.value), ...users])]}
        value={users}
        onChange={(users) => form.set({ users })}
        error={problem?.fields.users}
        searchable
        hidePickedOptions
      />
      <p className="cell-muted">
        Everyone else loses access, except groups with a rank of 80 or higher. The list gives no rights in the grid. On
        a managed SEP sesam server, it grants access to the objects that it covers.
      </p>
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={users.length + groups.length === 0}
        problem={problem}
        draft={form}
        onCancel={onDone}
      />
    </ChangeForm>
  )
}

function RemoveRestrictionDialog({
  kind,
  object,
  acl,
  opened,
  onClose,
}: Pick<Props, 'kind' | 'object'> & { acl: ACL | null; opened: boolean; onClose: () => void }) {
  const confirm = async () => {
    await unwrap(api.DELETE('/v1/acls/{kind}/{object}', { params: { path: { kind, object: object.id } } }))
    notifySuccess(`Access to ${object.name} is no longer restricted.`)
  }
  return (
    <ConfirmTyped
      opened={opened}
      onClose={onClose}
      title={`Remove the access restriction of ${object.name}?`}
      confirmLabel="Remove restriction"
      onConfirm={confirm}
    >
      <p>Everyone can then use this object within the rights of their groups.</p>
      <KeptOnServers servers={acl?.servers} />
    </ConfirmTyped>
  )
}
