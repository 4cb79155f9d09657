import { Checkbox, NumberInput, Textarea, TextInput } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import type { FormEvent } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Group } from '../../api/types'
import { LimitFields, limitDraft, limitInput } from '../../components/access/LimitFields'
import { Modal } from '../../components/dialog/Dialog'
import type { Edit } from '../../components/form/edit'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { useSend } from '../../components/form/useSend'
import { notifySuccess } from '../../components/page/notify'
import { changedFields, lines } from '../../text/lines'
import { Matrix } from './Matrix'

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

const fields = ['name', 'description', 'rank', 'rights', 'external', 'claims'] as const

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
    rank,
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
    rank,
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
  return { name: 'Help desk', rank: 30, rights, all_clients: false, clients, download: false }
}

function Body({ group, desk, onClose }: { group: Group | undefined; desk: string[]; onClose: () => void }) {
  const queries = useQueryClient()
  const form = useDraft(`groups/${group?.id ?? 'new'}${desk.join()}`, () => ({
    ...draftOf(group),
    ...helpDesk(group ? [] : desk),
  }))
  const { name, description, rank, rights, external } = form.values
  const isPredefined = group?.predefined === true
  const { busy, problem, send } = useSend()
  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async (requestKey) => {
      const headers = { 'Bcm-Request-Id': requestKey }
      const saved = await (group
        ? form.save(requestKey, groupEdit(group.id))
        : unwrap(api.POST('/v1/groups', { body: inputOf(form.values), headers })))
      await queries.invalidateQueries({ queryKey: keys.all('groups') })
      notifySuccess(`Group ${saved.name} ${group ? 'updated' : 'created'}.`)
      form.forget()
      onClose()
    })
  }
  const hasAllRights = rights.includes('*')
  return (
    <form className="dialog form" onSubmit={submit} noValidate>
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
          <LimitFields values={form.values} set={form.set} />
          <NumberInput
            label="Rank"
            description="0 to 100. Members can’t change users of a higher rank."
            min={0}
            max={100}
            value={rank}
            onChange={(value) => form.set({ rank: Number(value) || 0 })}
            error={problem?.fields.rank}
            hideControls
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
        submitLabel={group ? 'Save' : 'Create'}
        busy={busy}
        disabled={name.trim() === ''}
        problem={problem}
        fields={fields}
        draft={form}
        texts={fieldTexts}
        onCancel={onClose}
      />
    </form>
  )
}
