import { Checkbox, PasswordInput, Select, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { useSesamAgents } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { notifySuccess } from '../../components/page/notify'
import { bodyOf, fetchCertificate, type PresentedCertificate, type ServerDraft } from './certificate'
import { Trust } from './Trust'
import './servers.css'

interface Props {
  opened: boolean
  onClose: () => void
  /** Called instead of onClose, with the name of the new server. */
  onAdded: (name: string) => void
}

/**
 * Adds a SEP sesam server in two steps: its connection, then its certificate. The manager logs in
 * before it adds the server.
 */
export function AddServer({ opened, onClose, onAdded }: Props) {
  return (
    <Modal opened={opened} onClose={onClose} title="Add SEP sesam server" size={480}>
      {opened && <Body onClose={onClose} onAdded={onAdded} />}
    </Modal>
  )
}

const empty: ServerDraft = { name: '', address: '', user: '', password: '', via: '', site: '', passthrough: false }
const fields = ['name', 'address', 'user', 'password', 'via', 'site'] as const

function Body({ onClose, onAdded }: Omit<Props, 'opened'>) {
  const agents = useSesamAgents()
  const form = useDraft('nodes/new-server', empty, ['password'])
  const { values: draft, set } = form
  const [presented, setPresented] = useState<PresentedCertificate>()
  const { busy, problem, send } = useSend()
  const complete = [draft.name, draft.address, draft.user, draft.password].every((value) => value.trim() !== '')

  const loadCertificate = () => send(async () => setPresented(await fetchCertificate(draft.address)))
  const add = (trusted: PresentedCertificate) =>
    send(async () => {
      try {
        const body = { ...bodyOf(draft), fingerprint: trusted.fingerprint }
        await unwrap(api.POST('/v1/nodes', { body }))
      } catch (thrown) {
        // Show the first step again, where the wrong field is.
        if (fields.some((field) => field in asProblem(thrown).fields)) setPresented(undefined)
        throw thrown
      }
      notifySuccess(`${draft.name.trim()} added. It stays standalone until you let the cluster manage it.`)
      form.forget()
      onAdded(draft.name.trim())
    })
  const submit = () => {
    void (presented ? add(presented) : loadCertificate())
  }
  const textFieldProps = (field: (typeof fields)[number]) => ({
    value: draft[field],
    onChange: (event: { currentTarget: { value: string } }) => set({ [field]: event.currentTarget.value }),
    error: problem?.fields[field],
    autoComplete: 'off',
    spellCheck: false,
  })

  if (presented) {
    return (
      <ChangeForm name="server-certificate" className="dialog" onSubmit={submit}>
        <Trust shown={presented} />
        <FormFoot
          submitLabel="Trust and add server"
          busy={busy}
          problem={problem}
          onCancel={() => setPresented(undefined)}
          cancelLabel="Back"
        />
      </ChangeForm>
    )
  }
  return (
    <ChangeForm name="add-server" className="dialog" onSubmit={submit}>
      <TextInput
        label="Name"
        description="The name of the server in this grid."
        data-autofocus
        {...textFieldProps('name')}
      />
      <TextInput label="Address" placeholder="https://sesam.example.org:11401" {...textFieldProps('address')} />
      <div className="form-row">
        <TextInput label="Account" description="On the server, with all rights." {...textFieldProps('user')} />
        <PasswordInput
          label="Password"
          description="It is stored encrypted."
          visibilityToggleButtonProps={{ 'aria-label': 'Show password' }}
          {...textFieldProps('password')}
          autoComplete="new-password"
        />
      </div>
      <div className="form-row">
        <Select
          label="Connect through"
          placeholder="Any manager"
          data={agents.map((agent) => agent.value)}
          value={draft.via || null}
          onChange={(value) => set({ via: value ?? '' })}
          error={problem?.fields.via}
          clearable
          clearButtonProps={{ 'aria-label': 'Any manager' }}
        />
        <TextInput label="Site" {...textFieldProps('site')} />
      </div>
      <Checkbox
        size="xs"
        label="Let its clients connect through the cluster"
        checked={draft.passthrough}
        onChange={(event) => set({ passthrough: event.currentTarget.checked })}
      />
      <FormFoot
        submitLabel="Show certificate"
        busy={busy}
        disabled={!complete}
        problem={problem}
        draft={form}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
