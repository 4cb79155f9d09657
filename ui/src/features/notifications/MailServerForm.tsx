import { PasswordInput, Select, Textarea, TextInput } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { MailServer } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { notifySuccess } from '../../components/page/notify'
import { showWarnings } from './warnings'

/** Returns the mail server of the cluster. */
export function useMailServer() {
  return useQuery({ queryKey: keys.all('mail-server'), queryFn: () => unwrap(api.GET('/v1/mail-server')) })
}

/** Dialog to set the mail server. */
export function MailServerDialog({ opened, onClose }: { opened: boolean; onClose: () => void }) {
  const server = useMailServer().data
  return (
    <Modal opened={opened} onClose={onClose} title="Mail server" size={520} closeOnClickOutside={false}>
      {server && <Form server={server} onClose={onClose} />}
    </Modal>
  )
}

const securities = [
  { value: 'starttls', label: 'STARTTLS (usually port 587)' },
  { value: 'tls', label: 'TLS (usually port 465)' },
  { value: 'none', label: 'None' },
]

const fieldTexts = {
  security: { label: 'Encryption' },
  from: { label: 'Sender' },
  ca: { label: 'Certificate authority' },
}

function draftOf({ address, security, user = '', from, ca = '' }: MailServer) {
  return { address, security: security || 'starttls', user, from, ca }
}

function Form({ server, onClose }: { server: MailServer; onClose: () => void }) {
  const queries = useQueryClient()
  const form = useDraft('mail-server', draftOf(server))
  const { values: draft, set } = form
  const [password, setPassword] = useState('')
  const { busy, problem, send } = useSend()
  const errors = problem?.fields ?? {}
  const setAddress = (address: string) => set({ address, ...(address.endsWith(':465') && { security: 'tls' }) })
  const submit = () =>
    send(async () => {
      const saved = await form.save({
        read: () => unwrap(api.GET('/v1/mail-server')),
        draftOf,
        write: ({ after, headers }) =>
          unwrap(
            api.PUT('/v1/mail-server', {
              body: {
                ...after,
                address: after.address.trim(),
                user: after.user.trim(),
                from: after.from.trim(),
                ...(password && { password }),
              },
              headers,
            }),
          ),
      })

      queries.setQueryData(keys.all('mail-server'), saved)
      notifySuccess('Mail server saved.')
      showWarnings(saved.warnings)
      form.forget()
      onClose()
    })
  return (
    <ChangeForm name="mail-server" onSubmit={submit} className="dialog">
      <TextInput
        label="Address"
        placeholder="mail.example.org:587"
        value={draft.address}
        onChange={(e) => setAddress(e.currentTarget.value)}
        error={errors.address}
        spellCheck={false}
        data-autofocus
      />
      <Select
        label="Encryption"
        data={securities}
        value={draft.security}
        onChange={(security) => set({ security: security ?? 'starttls' })}
        error={errors.security}
      />
      <div className="form-row">
        <TextInput
          label="User"
          error={errors.user}
          placeholder="No login"
          value={draft.user}
          onChange={(e) => set({ user: e.currentTarget.value })}
          autoComplete="off"
        />
        <PasswordInput
          label="Password"
          error={errors.password}
          placeholder={server.user ? 'Unchanged' : ''}
          value={password}
          onChange={(e) => setPassword(e.currentTarget.value)}
          autoComplete="new-password"
        />
      </div>
      <TextInput
        label="Sender"
        placeholder="Backups <bcm@example.org>"
        value={draft.from}
        onChange={(e) => set({ from: e.currentTarget.value })}
        error={errors.from}
      />
      <Textarea
        label="Certificate authority"
        error={errors.ca}
        description="PEM, only if the system does not trust the server's certificate."
        value={draft.ca}
        onChange={(e) => set({ ca: e.currentTarget.value })}
        rows={3}
        spellCheck={false}
      />
      <FormFoot
        submitLabel="Connect and save"
        busy={busy}
        problem={problem}
        draft={form}
        texts={fieldTexts}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
