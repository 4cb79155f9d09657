import { Checkbox, Select, TextInput } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { MadeJoinToken } from '../../api/types'
import { useSend } from '../change/useSend'
import { ChangeForm } from '../form/ChangeForm'
import { CheckedInput } from '../form/CheckedInput'
import { wholeNumber } from '../form/checks'
import { FormFoot } from '../form/FormFoot'
import { useDraft } from '../form/useDraft'
import { newObject } from '../page/search'
import { JoinCommand } from './JoinCommand'
import { roleName, roles } from './roles'

/** The roles on offer. backup-client is left out, because a client's agent needs a token for that client. */
const choices = [...roles.filter((role) => role !== 'cluster-manager' && role !== 'backup-client'), 'cluster-manager']
const tokenLifetimes = [
  { value: '1h', label: '1 hour' },
  { value: '4h', label: '4 hours' },
  { value: '24h', label: '24 hours' },
]

const emptyDraft = { name: '', node: '', disk: '', chosen: ['backup-manager'], ttl: '1h', uses: '1' }

/** Returns the selected roles after a change. The manager role can't be combined with others. */
export function rolesAfter(chosen: string[], role: string, on: boolean): string[] {
  if (!on) return chosen.filter((one) => one !== role)
  return role === 'cluster-manager' ? [role] : [...chosen.filter((one) => one !== 'cluster-manager'), role]
}

/** Creates a join token and shows the command that adds a node with it. */
export function JoinForm({ onClose }: { onClose: () => void }) {
  const form = useDraft('join-tokens/new', emptyDraft)
  const { name, node, disk, chosen, ttl } = form.values
  const uses = Number(form.values.uses)
  const isStorage = chosen.includes('backup-storage')
  const [token, setToken] = useState<MadeJoinToken>()
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const created = await unwrap(
        api.POST('/v1/join-tokens', {
          body: {
            name: name.trim(),
            roles: chosen,
            ttl,
            uses,
            ...(uses === 1 && node.trim() && { node: node.trim() }),
            ...(isStorage && disk.trim() && { disk: disk.trim() }),
          },
        }),
      )
      form.forget()
      setToken(created)
    })
  if (token) {
    const note =
      'It installs bcm if needed. Anyone who has this line can join nodes with these roles ' +
      'until the token is used up, expires or is revoked.'
    return (
      <JoinCommand
        token={token}
        label={`Paste this line on ${token.uses === 1 ? 'the' : 'each'} new machine, as root`}
        note={note}
        onClose={onClose}
      >
        <p>
          <Link to="/nodes" search={{ role: token.roles }}>
            Show the nodes with these roles
          </Link>
        </p>
      </JoinCommand>
    )
  }
  return (
    <ChangeForm name="join" className="dialog form" onSubmit={submit}>
      <p>
        You get a line to paste on the new machine. To back up a machine,{' '}
        <Link to="/clients" search={{ machine: newObject }}>
          add it as a client
        </Link>{' '}
        instead.
      </p>
      <fieldset className="form-section">
        <legend>Roles of the new node</legend>
        {choices.map((role) => (
          <Checkbox
            key={role}
            size="xs"
            label={role === 'sesam-server' ? 'Agent for SEP sesam servers' : roleName(role)}
            checked={chosen.includes(role)}
            onChange={(event) => form.set({ chosen: rolesAfter(chosen, role, event.currentTarget.checked) })}
          />
        ))}
        {problem?.fields.roles && <p className="form-error">{problem.fields.roles}</p>}
      </fieldset>
      {isStorage && (
        <TextInput
          label="Disk"
          description="Where it is mounted on that machine. Empty for the disk of its system."
          placeholder="/mnt/usb"
          value={disk}
          onChange={(event) => form.set({ disk: event.currentTarget.value })}
          error={problem?.fields.disk}
          spellCheck={false}
        />
      )}
      {uses === 1 && (
        <TextInput
          label="Name in the grid"
          placeholder="The machine’s host name"
          value={node}
          onChange={(event) => form.set({ node: event.currentTarget.value })}
          error={problem?.fields.node}
          autoComplete="off"
          spellCheck={false}
        />
      )}
      <div className="form-row">
        <Select
          label="Valid for"
          data={tokenLifetimes}
          value={ttl}
          onChange={(value) => form.set({ ttl: value ?? ttl })}
          error={problem?.fields.ttl}
        />
        <CheckedInput
          label="Number of nodes"
          inputMode="numeric"
          value={form.values.uses}
          check={wholeNumber(1, 1000)}
          onChange={(uses) => form.set({ uses })}
          error={problem?.fields.uses}
        />
      </div>
      <TextInput
        label="Description"
        placeholder="Optional"
        value={name}
        onChange={(event) => form.set({ name: event.currentTarget.value })}
        error={problem?.fields.name}
        autoComplete="off"
      />
      <FormFoot
        submitLabel="Create"
        busy={busy}
        disabled={chosen.length === 0}
        problem={problem}
        draft={form}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
