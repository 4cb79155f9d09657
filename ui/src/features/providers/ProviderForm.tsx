import { PasswordInput, SegmentedControl, Select, Textarea, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Schemas } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { changedFields, lines } from '../../text/lines'

type Provider = Schemas['Provider']

const fields = ['name', 'credential', 'issuer', 'client_id', 'secret', 'groups_claim', 'name_field', 'ca'] as const

function draftOf(provider: Provider | undefined) {
  const texts = Object.fromEntries(fields.map((field) => [field, field === 'secret' ? '' : (provider?.[field] ?? '')]))
  return { ...(texts as Record<(typeof fields)[number], string>), urls: provider?.urls.join('\n') ?? '' }
}

/** Adds or changes a provider. */
export function ProviderForm({ provider, onClose }: { provider?: Provider; onClose: () => void }) {
  const [type, setType] = useState(provider?.type ?? 'ldap')
  const [before] = useState(() => draftOf(provider)) // others may change the provider while the form is open
  const [draft, setDraft] = useState(before)
  const { busy, problem, send } = useSend()
  const credentials = useQuery({
    queryKey: keys.all('credentials'),
    queryFn: () => unwrap(api.GET('/v1/credentials')),
  })
  const field = (name: keyof typeof draft) => ({
    value: draft[name],
    error: problem?.fields[name],
    onChange: (event: { currentTarget: { value: string } }) =>
      setDraft({ ...draft, [name]: event.currentTarget.value }),
  })

  const submit = () => {
    const { urls, ...texts } = changedFields(before, {
      ...draft,
      issuer: draft.issuer.trim(),
      client_id: draft.client_id.trim(),
    })
    const body = { ...texts, ...(urls !== undefined && { urls: lines(urls) }) }
    void send(async () => {
      await unwrap(
        provider
          ? api.PATCH('/v1/providers/{provider}', { params: { path: { provider: provider.id } }, body })
          : api.POST('/v1/providers', { body: { ...body, name: draft.name.trim() } }),
      )
      onClose()
    })
  }

  return (
    <ChangeForm name="provider" className="dialog form" onSubmit={submit}>
      {!provider && (
        <>
          <SegmentedControl
            aria-label="Type"
            data={[
              { value: 'ldap', label: 'LDAP or Active Directory' },
              { value: 'oidc', label: 'OpenID Connect' },
            ]}
            value={type}
            onChange={(value) => {
              setType(value)
              setDraft({ ...draftOf(undefined), name: draft.name })
            }}
          />
          <TextInput label="Name" data-autofocus {...field('name')} />
        </>
      )}
      {type === 'ldap' ? (
        <>
          <Select
            label="Credential"
            description="The account with which bcm searches the directory. Make one with bcm credential create."
            data={credentials.data?.items.map(({ name }) => name) ?? []}
            value={draft.credential || null}
            onChange={(credential) => setDraft({ ...draft, credential: credential ?? '' })}
            error={problem?.fields.credential}
          />
          <Textarea label="Further servers" placeholder="ldaps://dc2.example.org" autosize {...field('urls')} />
        </>
      ) : (
        <>
          <TextInput label="Issuer" placeholder="https://login.example.org" {...field('issuer')} />
          <TextInput label="Client ID" {...field('client_id')} />
          <PasswordInput
            label="Client secret"
            placeholder={provider?.has_secret ? 'Unchanged' : undefined}
            autoComplete="off"
            visibilityToggleButtonProps={{ 'aria-label': 'Show secret' }}
            {...field('secret')}
          />
          <TextInput label="Claim with the groups" placeholder="groups" {...field('groups_claim')} />
        </>
      )}
      <TextInput label="Attribute or claim with the name" placeholder="The usual one" {...field('name_field')} />
      <Textarea label="CA of its servers, in PEM" placeholder="The system’s authorities" rows={3} {...field('ca')} />
      <FormFoot submitLabel={provider ? 'Save' : 'Add'} busy={busy} problem={problem} onCancel={onClose} />
    </ChangeForm>
  )
}
