import { Checkbox, Textarea, TextInput } from '@mantine/core'
import { api, unwrap } from '../../api/client'
import type { Group } from '../../api/types'
import { LimitFields, limitDraft, limitInput } from '../../components/access/LimitFields'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { wholeNumber } from '../../components/form/checks'
import type { Edit } from '../../components/form/edit'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { plural } from '../../text/format'
import { changedFields, lines } from '../../text/lines'
import { reportGroupChange } from './change'
import { Matrix } from './Matrix'
import { Members } from './Members'

interface Props {
  /** The group to edit, or "new". The dialog is open while this is set. */
  group: Group | 'new' | undefined
  /** Makes a new group the help desk of these clients. */
  desk?: string[]
  onClose: () => void
}

/** Dialog to create or edit a group. */
export function GroupForm({ group, desk = [], onClose }: Props) {
  const title = group === 'new' ? 'Create group' : `Edit ${group?.name ?? ''}`
  return (
    <Modal opened={group !== undefined} onClose={onClose} title={title} size={560}>
      {group && <Body group={group === 'new' ? undefined : group} desk={desk} onClose={onClose} />}
    </Modal>
  )
}

/** Converts a group to form fields. */
function draftOf(group: Group | undefined) {
  const {
    name = '',
    description = '',
    rank = 0,
    rights = [],
    external = [],
    claims = [],
    require_factor = false,
  } = group ?? {}
  return {
    name,
    description,
    rank: String(rank),
    rights,
    external: external.join('\n'),
    claims: claims.join('\n'),
    require_factor,
    ...limitDraft(group),
  }
}

type Draft = ReturnType<typeof draftOf>

function inputOf(draft: Draft) {
  const { name, description, rank, rights, external, claims, require_factor } = draft
  return {
    name: name.trim(),
    description: description.trim(),
    rank: Number(rank),
    rights,
    external: lines(external),
    claims: lines(claims),
    require_factor,
    ...limitInput(draft),
  }
}

function groupEdit(id: string): Edit<Draft, Group, Group> {
  const params = { path: { group: id } }

  return {
    read: () => unwrap(api.GET('/v1/groups/{group}', { params })),
    draftOf,
    write: ({ before, after, headers }) =>
      unwrap(
        api.PATCH('/v1/groups/{group}', { params, body: changedFields(inputOf(before), inputOf(after)), headers }),
      ),
  }
}

const fieldTexts = { external: { label: 'External groups' } }

function helpDesk(clients: string[]): Partial<Draft> {
  if (clients.length === 0) return {}
  const rights = ['backups:read', 'backups:restore', 'data:read']
  return { name: 'Help desk', rank: '30', rights, all_clients: false, clients, download: false }
}

function Body({ group, desk, onClose }: { group: Group | undefined; desk: string[]; onClose: () => void }) {
  const form = useDraft(`groups/${group?.id ?? 'new'}${desk.join()}`, () => ({
    ...draftOf(group),
    ...helpDesk(group ? [] : desk),
  }))
  const { name, description, rank, rights, external } = form.values
  const isPredefined = group?.predefined === true
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const saved = await (group
        ? form.save(groupEdit(group.id))
        : unwrap(api.POST('/v1/groups', { body: inputOf(form.values) })))
      reportGroupChange(`Group ${saved.name} ${group ? 'updated' : 'created'}.`, saved)
      form.forget()
      onClose()
    })
  const becomesLimited = group?.all_clients && !form.values.all_clients
  const endsOn = becomesLimited
    ? group.accounts.filter(({ state }) => state === 'linked').map(({ server }) => server)
    : []
  const hasAllRights = rights.includes('*')
  return (
    <ChangeForm name="group" className="dialog form" onSubmit={submit}>
      {!isPredefined && (
        <>
          <TextInput
            label="Name"
            value={name}
            onChange={(e) => form.set({ name: e.currentTarget.value })}
            error={problem?.fields.name}
            autoComplete="off"
            data-autofocus
          />
          <TextInput
            label="Description"
            value={description}
            onChange={(e) => form.set({ description: e.currentTarget.value })}
            error={problem?.fields.description}
            autoComplete="off"
          />
          <Checkbox
            size="xs"
            label="All rights, including those added in later releases"
            checked={hasAllRights}
            onChange={(e) => form.set({ rights: e.currentTarget.checked ? ['*'] : [] })}
          />
          <Matrix rights={rights} onChange={(rights) => form.set({ rights })} />
          {problem?.fields.rights && <p className="form-error">{problem.fields.rights}</p>}
          <LimitFields values={form.values} set={form.set} errors={problem?.fields} />
          {endsOn.length > 0 && <EndOnServers group={group!} servers={endsOn} />}
          <CheckedInput
            label="Rank"
            description="0 to 100. Members can’t change users of a higher rank."
            inputMode="numeric"
            value={rank}
            check={wholeNumber(0, 100)}
            onChange={(rank) => form.set({ rank })}
            error={problem?.fields.rank}
          />
        </>
      )}
      <Textarea
        label="External groups"
        description="LDAP and Active Directory groups whose members get this group, one per line"
        placeholder="CN=Backup,OU=Groups,DC=example,DC=org"
        autosize
        minRows={2}
        maxRows={6}
        value={external}
        onChange={(e) => form.set({ external: e.currentTarget.value })}
        error={problem?.fields.external}
      />
      <Textarea
        label="Claims"
        description="Groups of OpenID Connect providers whose members get this group, as PROVIDER=GROUP, one per line"
        autosize
        maxRows={6}
        value={form.values.claims}
        onChange={(e) => form.set({ claims: e.currentTarget.value })}
        error={problem?.fields.claims}
      />
      <Checkbox
        size="xs"
        label="Members need a second factor"
        description="A provider of OpenID Connect must confirm one at each login."
        checked={form.values.require_factor}
        onChange={(e) => form.set({ require_factor: e.currentTarget.checked })}
      />
      <p className="cell-muted">You can’t grant more rights than you have.</p>
      <FormFoot
        submitLabel={
          endsOn.length > 0 ? `Save, and end it on ${plural(endsOn.length, 'server')}` : group ? 'Save' : 'Create'
        }
        danger={endsOn.length > 0}
        busy={busy}
        disabled={name.trim() === ''}
        problem={problem}
        draft={form}
        texts={fieldTexts}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}

function EndOnServers({ group, servers }: { group: Group; servers: string[] }) {
  return (
    <div className="drawer-reason" role="alert">
      <p>
        SEP sesam servers can’t limit a group. It ends on {servers.join(', ')}, and these users lose what it gives them
        there:
      </p>
      <Members group={group} />
    </div>
  )
}
