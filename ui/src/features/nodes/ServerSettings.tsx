import { Checkbox, PasswordInput, Select, TextInput } from '@mantine/core'
import { api, unwrap } from '../../api/client'
import type { Entrance, Node, SesamServer } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { useEscape } from '../../components/dialog/useEscape'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import type { Edit } from '../../components/form/edit'
import { FormFoot } from '../../components/form/FormFoot'
import { useSesamAgents } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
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
  const entrances = ports === undefined ? undefined : portsOf(ports) // a hidden field isn't checked
  return entrances ? { ...rest, entrances } : rest
}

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
  const agents = useSesamAgents()
  const form = useDraft(`nodes/${node.id}/server`, () => draftOf(server), ['password'])
  const { values: typed, before, set } = form
  useEscape(true, onDone)
  const { busy, problem, send } = useSend()
  const body = changedSettings(before, typed)
  const submit = () =>
    send(async () => {
      await form.save(serverEdit(node.id))
      notifySuccess(`Settings of ${node.name} updated.`)
      form.forget()
      onDone()
    })
  const textFieldProps = (field: 'address' | 'user' | 'password' | 'sni') => ({
    value: typed[field],
    onChange: (event: { currentTarget: { value: string } }) => set({ [field]: event.currentTarget.value }),
    error: problem?.fields[field],
    spellCheck: false,
  })
  return (
    <ChangeForm name="server-settings" className="dialog drawer-form" onSubmit={submit}>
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
          <CheckedInput
            label="Ports on the managers"
            description="Such as 18401 or 11000:11000"
            value={typed.ports}
            check={(text) => (portsOf(text) ? undefined : 'Enter ports as 18401 or 11000:11000')}
            onChange={(text) => set({ ports: text })}
            error={problem?.fields.entrances}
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
        disabled={Object.keys(body).length === 0}
        problem={problem}
        draft={form}
        texts={fieldTexts}
        onCancel={onDone}
      />
    </ChangeForm>
  )
}
