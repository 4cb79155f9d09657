import { MultiSelect, PasswordInput, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { Fold } from '../../components/form/Fold'
import { FormFoot } from '../../components/form/FormFoot'
import { useServerNames } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { notifySuccess } from '../../components/page/notify'
import { useGroups } from './hooks'
import { ServerFields } from './ServerFields'
import { notifyUnreached, type ServersDraft, serversBody } from './servers'

interface Props {
  opened: boolean
  onClose: () => void
}

/** Dialog to create a user. */
export function CreateUser({ opened, onClose }: Props) {
  return (
    <Modal opened={opened} onClose={onClose} title="Create user" size={440}>
      {opened && <Form onClose={onClose} />}
    </Modal>
  )
}

const everywhere: ServersDraft = { all_servers: true, accounts: [] }
const empty = { name: '', full_name: '', password: '', groups: [] as string[], ...everywhere }

function Form({ onClose }: { onClose: () => void }) {
  const known = useGroups()
  const form = useDraft('users/new', empty, ['password'])
  const { name, full_name, password, groups, all_servers, accounts } = form.values
  const hasServers = useServerNames().length > 0
  const isEverywhere = all_servers && accounts.length === 0
  const [submitted, setSubmitted] = useState(false)
  const [choosing, setChoosing] = useState(false)
  const { busy, problem, send } = useSend()
  const hasGroup = groups.length > 0 || accounts.some((one) => !one.follow && one.groups.length > 0)
  const lacksGroup = !hasGroup && known.length > 0 // some users may not list the groups
  const errors: Record<string, string | undefined> = {
    ...problem?.fields,
    ...(submitted && name.trim() === '' && { name: 'Enter a name' }),
    ...(submitted && password === '' && { password: 'Enter a password' }),
    ...(submitted && lacksGroup && { groups: 'Choose a group' }),
  }

  const submit = () => {
    setSubmitted(true)
    if (name.trim() === '' || password === '' || lacksGroup) return
    void send(async () => {
      const body = {
        name: name.trim(),
        password,
        groups,
        ...(full_name.trim() && { full_name: full_name.trim() }),
        ...(!isEverywhere && { servers: serversBody(everywhere, form.values) }),
      }
      const user = await unwrap(api.POST('/v1/users', { body }))
      notifySuccess(`User ${user.name} created.`)
      notifyUnreached([user])
      form.forget()
      onClose()
    })
  }

  return (
    <ChangeForm name="create-user" onSubmit={submit} className="dialog">
      <TextInput
        label="Name"
        autoComplete="off"
        spellCheck={false}
        value={name}
        onChange={(e) => form.set({ name: e.currentTarget.value })}
        error={errors.name}
        data-autofocus
      />
      <TextInput
        label="Full name"
        autoComplete="off"
        value={full_name}
        onChange={(e) => form.set({ full_name: e.currentTarget.value })}
        error={errors.full_name}
      />
      <PasswordInput
        label="Password"
        description="At least 12 characters."
        autoComplete="new-password"
        visibilityToggleButtonProps={{ 'aria-label': 'Show password' }}
        value={password}
        onChange={(e) => form.set({ password: e.currentTarget.value })}
        error={errors.password}
      />
      <MultiSelect
        label="Groups"
        description="Define what the user can do."
        placeholder={groups.length === 0 ? 'Choose groups' : undefined}
        data={known.map((group) => group.name)}
        value={groups}
        onChange={(groups) => form.set({ groups })}
        error={errors.groups}
        dropdownOpened={choosing}
        onDropdownOpen={() => setChoosing(true)}
        onDropdownClose={() => setChoosing(false)}
        onOptionSubmit={() => setChoosing(false)} // the open list would cover the buttons
        searchable
        hidePickedOptions
      />
      {known.length === 0 && name.trim() !== '' && <NoGroup name={name.trim()} />}
      {hasServers && (
        <Fold title="SEP sesam servers" summary={isEverywhere ? 'all, with these groups' : 'custom'}>
          <ServerFields values={form.values} onChange={form.set} />
        </Fold>
      )}
      <FormFoot submitLabel="Create" busy={busy} problem={problem} draft={form} onCancel={onClose} />
    </ChangeForm>
  )
}

/** Warns that a user without a group has no rights. */
export function NoGroup({ name }: { name: string }) {
  return (
    <p className="drawer-reason" role="status">
      Without a group, {name} can log in, but can’t see or do anything in the grid.
    </p>
  )
}
