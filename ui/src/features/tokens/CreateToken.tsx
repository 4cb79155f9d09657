import { Checkbox, MultiSelect, Select, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasRight } from '../../api/rights'
import { useMe, useRight } from '../../api/session'
import { LimitFields, limitDraft, limitInput } from '../../components/access/LimitFields'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { useUserNames } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { JoinForm } from '../../components/nodes/JoinForm'
import { SecretOnce } from '../../components/page/Secret'
import { changedFields } from '../../text/lines'

interface Props {
  /** The type of token to create. The dialog is open while this is set. */
  kind: 'join' | 'api' | undefined
  onClose: () => void
}

/** Creates a token and shows it once. */
export function CreateToken({ kind, onClose }: Props) {
  return (
    <Modal
      opened={kind !== undefined}
      onClose={onClose}
      title={kind === 'api' ? 'Create API token' : 'Create join token'}
      size={520}
      closeOnClickOutside={false}
    >
      {kind === 'join' && <JoinForm onClose={onClose} />}
      {kind === 'api' && <ApiTokenForm onClose={onClose} />}
    </Modal>
  )
}

const apiTokenLifetimes = [
  { value: '24h', label: '1 day' },
  { value: '720h', label: '30 days' },
  { value: '8760h', label: '1 year' },
  { value: '', label: 'No expiry' },
]

/** The rights that a limited token can have. */
const tokenRights = `backups:read backups:run backups:restore backups:delete data:read data:write nodes:read nodes:write
  cluster:read events:read users:read groups:read tokens:read certificates:read certificates:write`.split(/\s+/)

function ApiTokenForm({ onClose }: { onClose: () => void }) {
  const { user: self, rights: own } = useMe()
  const me = self.name
  const mayCreateAny = useRight('tokens:write')
  const users = useUserNames().filter(() => mayCreateAny)
  const [hasAllRights, setHasAllRights] = useState(false) // an empty list must never mean that by accident
  const form = useDraft('api-tokens/new', { name: '', user: me, ttl: '720h', rights: [] as string[], ...limitDraft() })
  const { name, user, ttl, rights } = form.values
  const [token, setToken] = useState('')
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const body = {
        name: name.trim(),
        ...(ttl && { ttl }),
        ...(user !== me && { user }),
        ...(!hasAllRights && { rights }),
        ...changedFields(limitInput(limitDraft()), limitInput(form.values)),
      }
      const created = await unwrap(api.POST('/v1/api-tokens', { body }))
      form.forget()
      setToken(created.token)
    })
  if (token)
    return (
      <SecretOnce
        label={`API token for ${user}`}
        text={token}
        note={
          `It has ${hasAllRights ? 'all rights of its user' : `only the rights ${rights.join(', ')}`}. ` +
          'Programs send it in the header “Authorization: Bearer …”. The bcm command reads it from BCM_TOKEN.'
        }
        onClose={onClose}
      />
    )
  return (
    <ChangeForm name="create-token" className="dialog" onSubmit={submit}>
      <TextInput
        label="Description"
        placeholder="Optional"
        value={name}
        onChange={(event) => form.set({ name: event.currentTarget.value })}
        error={problem?.fields.name}
        autoComplete="off"
        data-autofocus
      />
      <div className="form-row">
        <Select
          label="User"
          data={[...new Set([me, ...users.map((u) => u.value)])]}
          value={user}
          onChange={(value) => form.set({ user: value ?? me })}
          searchable
          error={problem?.fields.user}
        />
        <Select
          label="Valid for"
          data={apiTokenLifetimes}
          value={ttl}
          onChange={(value) => form.set({ ttl: value ?? '720h' })}
          error={problem?.fields.ttl}
        />
      </div>
      <MultiSelect
        label="Rights"
        error={problem?.fields.rights}
        placeholder={rights.length === 0 && !hasAllRights ? 'Choose at least one' : undefined}
        disabled={hasAllRights}
        data={tokenRights.filter((right) => hasRight(own, right))}
        value={rights}
        onChange={(rights) => form.set({ rights })}
      />
      {mayCreateAny && (
        <Checkbox
          size="xs"
          label="All rights of the user"
          checked={hasAllRights}
          onChange={(event) => setHasAllRights(event.currentTarget.checked)}
        />
      )}
      <LimitFields values={form.values} set={form.set} errors={problem?.fields} />
      <p className="cell-muted">
        The token never has more rights than its user. It ends when the user is disabled or removed.
      </p>
      <FormFoot
        submitLabel="Create"
        busy={busy}
        disabled={!hasAllRights && rights.length === 0}
        problem={problem}
        draft={form}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
