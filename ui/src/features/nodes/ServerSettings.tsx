import { Checkbox, PasswordInput, Select, TextInput } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import type { FormEvent } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Entrance, Node, SesamServer } from '../../api/types'
import { useEscape } from '../../components/dialog/useEscape'
import type { Edit } from '../../components/form/edit'
import { FormFoot } from '../../components/form/FormFoot'
import { useSesamAgents } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { useSend } from '../../components/form/useSend'
import { notifySuccess } from '../../components/page/notify'
import { addressOf } from './certificate'
import { portsOf, portsText } from './entrances'

export const policies = [
  { value: 'repair', label: 'Repair', description: 'restore the cluster’s version' },
  { value: 'report', label: 'Report', description: 'show the difference and change nothing' },
  { value: 'adopt', label: 'Adopt', description: 'apply the change to the cluster' },
] as const

export function policyText(policy: string): string {
  const known = policies.find(({ value }) => value === policy)
  return known ? `${known.label}: ${known.description}` : policy
}

/** The form fields of the server settings. */
export interface SettingsDraft {
  drift_policy: string
  passthrough: boolean
  sni: string
  ports: string
  address: string
  user: string
  password: string
  via: string
}

export function draftOf(server: SesamServer): SettingsDraft {
  const { drift_policy, passthrough, sni, entrances, address, user, via } = server
  return { drift_policy, passthrough, sni, ports: portsText(entrances), address, user, via, password: '' }
}

/** Returns only the changed settings. */
export function changedSettings(
  before: SettingsDraft,
  typed: SettingsDraft,
): Partial<Omit<SettingsDraft, 'ports'>> & { entrances?: Entrance[] } {
  const normalised: SettingsDraft = {
    ...typed,
    address: addressOf(typed.address),
    user: typed.user.trim(),
    sni: typed.sni.trim().toLowerCase(),
  }
  const { ports, ...rest } = Object.fromEntries(
    Object.entries(normalised).filter(([field, value]) => value !== before[field as keyof SettingsDraft]),
  ) as Partial<SettingsDraft>
  return ports === undefined ? rest : { ...rest, entrances: portsOf(ports) ?? [] }
}

const fields = ['address', 'user', 'password', 'via', 'drift_policy', 'sni', 'entrances'] as const

const fieldTexts = {
  user: { label: 'Account' },
  via: { label: 'Connect through' },
  ports: { label: 'Ports on the managers' },
  sni: { label: 'Server name (SNI)' },
}

function serverEdit(id: string): Edit<SettingsDraft, Node, unknown> {
  const params = { path: { node: id } }

  return {
    read: () => unwrap(api.GET('/v1/nodes/{node}', { params })),
    draftOf: ({ server }) => draftOf(server!),
    write: ({ before, after, headers }) =>
      unwrap(api.PATCH('/v1/nodes/{node}', { params, body: changedSettings(before, after), headers })),
  }
}

/** Form for the connection and the drift policy of a server. */
export function ServerSettings({ node, server, onDone }: { node: Node; server: SesamServer; onDone: () => void }) {
  const queries = useQueryClient()
  const agents = useSesamAgents()
  const form = useDraft(`nodes/${node.id}/server`, () => draftOf(server), ['password'])
  const { values: typed, before, set } = form
  useEscape(true, onDone)
  const { busy, problem, send } = useSend()
  const body = changedSettings(before, typed)
  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async (requestKey) => {
      await form.save(requestKey, serverEdit(node.id))
      await queries.invalidateQueries({ queryKey: keys.all('nodes') })
      notifySuccess(`Settings of ${node.name} updated.`)
      form.forget()
      onDone()
    })
  }
  const invalidPorts = portsOf(typed.ports) === undefined
  const textFieldProps = (field: 'address' | 'user' | 'password' | 'sni') => ({
    value: typed[field],
    onChange: (event: { currentTarget: { value: string } }) => set({ [field]: event.currentTarget.value }),
    error: problem?.fields[field],
    spellCheck: false,
  })
  return (
    <form className="dialog drawer-form" onSubmit={submit} noValidate>
      <Select
        label="Drift policy for changes made on the server"
        data={policies.map(({ value, label, description }) => ({ value, label: `${label}: ${description}` }))}
        description={body.drift_policy === 'repair' && 'Accounts that only the server has now are taken over.'}
        value={typed.drift_policy}
        onChange={(value) => set({ drift_policy: value ?? typed.drift_policy })}
        error={problem?.fields.drift_policy}
      />
      <TextInput label="Address" autoComplete="off" {...textFieldProps('address')} />
      <div className="form-row">
        <TextInput label="Account" autoComplete="off" {...textFieldProps('user')} />
        <PasswordInput
          label="New password"
          placeholder="Unchanged"
          autoComplete="new-password"
          visibilityToggleButtonProps={{ 'aria-label': 'Show password' }}
          {...textFieldProps('password')}
        />
      </div>
      <Select
        label="Connect through"
        placeholder="Any manager"
        data={[...new Set([...agents.map((agent) => agent.value), ...(server.via ? [server.via] : [])])]}
        value={typed.via || null}
        onChange={(value) => set({ via: value ?? '' })}
        error={problem?.fields.via}
        clearable
        clearButtonProps={{ 'aria-label': 'Any manager' }}
      />
      <Checkbox
        size="xs"
        label="Let its clients connect through the cluster"
        checked={typed.passthrough}
        onChange={(event) => set({ passthrough: event.currentTarget.checked })}
      />
      {typed.passthrough && (
        <div className="form-row">
          <TextInput
            label="Ports on the managers"
            description="Such as 18401 or 11000:11000"
            value={typed.ports}
            onChange={(event) => set({ ports: event.currentTarget.value })}
            error={invalidPorts ? 'Enter ports as 18401 or 11000:11000' : problem?.fields.entrances}
            autoComplete="off"
            spellCheck={false}
          />
          <TextInput
            label="Server name (SNI)"
            description="For the port that all servers share"
            autoComplete="off"
            {...textFieldProps('sni')}
          />
        </div>
      )}
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={Object.keys(body).length === 0 || invalidPorts}
        problem={problem}
        fields={fields}
        draft={form}
        texts={fieldTexts}
        onCancel={onDone}
      />
    </form>
  )
}
