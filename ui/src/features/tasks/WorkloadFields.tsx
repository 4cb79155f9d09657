import { Checkbox, PasswordInput, TextInput } from '@mantine/core'
import { CheckedInput } from '../../components/form/CheckedInput'
import { aDuration, optional } from '../../components/form/checks'
import type { Workload } from '../../text/source'
import type { SectionProps } from './draft'

const addressFields = {
  postgres: {
    label: 'Connection',
    description: 'The role needs LOGIN and REPLICATION. Choose a schedule that runs every few minutes.',
    placeholder: 'host=db-1 user=bcm',
  },
  disk: { label: 'Device', description: 'It must not be in use during the backup.', placeholder: '/dev/vg/guest' },
  vm: { label: 'Machine', description: 'Its name in libvirt. It should run qemu-guest-agent.', placeholder: 'guest' },
}

export interface PasswordProps {
  /** It is not part of the draft, because the browser saves that. */
  password: string
  setPassword: (password: string) => void
}

/** The fields of a database, a disk or a virtual machine. */
export function WorkloadFields(props: SectionProps & PasswordProps & { kind: Workload }) {
  const { kind, draft, set, errors, task, password, setPassword } = props
  return (
    <>
      <TextInput
        {...addressFields[kind]}
        value={draft[kind]}
        onChange={(e) => set({ [kind]: e.currentTarget.value })}
        error={errors[kind] ?? errors.source}
        spellCheck={false}
      />
      {kind === 'postgres' && (
        <>
          <PasswordInput
            label="Password"
            placeholder={task?.secrets.includes('PGPASSWORD') ? 'unchanged' : ''}
            autoComplete="new-password"
            value={password}
            onChange={(e) => setPassword(e.currentTarget.value)}
          />
          <CheckedInput
            label="Keep the log for"
            description="Any moment of that time can be restored, such as 7d or 36h."
            value={draft.keep_log}
            check={optional(aDuration)}
            onChange={(text) => set({ keep_log: text })}
            error={errors.keep_log}
          />
          <TextInput
            label="Replication slot"
            error={errors.slot}
            description="Only if Patroni manages the slots."
            value={draft.slot}
            onChange={(e) => set({ slot: e.currentTarget.value })}
          />
        </>
      )}
      {kind === 'vm' && (
        <Checkbox
          label="Read only changed blocks"
          description="The machine can then not be reverted to internal snapshots."
          checked={draft.track_changes}
          onChange={(e) => set({ track_changes: e.currentTarget.checked })}
        />
      )}
    </>
  )
}
