import { Radio, Select, Textarea, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { MadeJoinToken } from '../../api/types'
import { useMissingMachines } from '../../components/alerts/enrolment'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { useScheduleNames, withStandardSchedules } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { JoinCommand } from '../../components/nodes/JoinCommand'
import { newObject } from '../../components/page/search'
import { clusterOrigin } from '../../components/sesam/origin'
import { zone } from '../../text/format'
import { lines } from '../../text/lines'
import { FirstBackup } from './FirstBackup'
import { emptyMachine, enrolmentOf, type MachineDraft } from './machine'
import { ServerChoice } from './RemoteClientForm'

interface Props {
  /** Name of the client; newObject for a new one; "" when the dialog is closed. */
  machine: string
  /** Called with the name of the client if its agent has joined, or with its id if a server has got it. */
  onClose: (joined?: string) => void
}

/** Shows the command that lets a machine back itself up. */
export function AddMachine({ machine, onClose }: Props) {
  return (
    <Modal
      opened={machine !== ''}
      onClose={() => onClose()}
      title={machine === newObject ? 'Add machine' : `Install agent on ${machine}`}
      size={560}
      closeOnClickOutside={false}
    >
      {machine !== '' && <Form given={machine === newObject ? '' : machine} onClose={onClose} />}
    </Modal>
  )
}

/** Whether the cluster has a client of this name. */
function useExists(name: string): boolean {
  const query = { q: name, limit: 20, origin: [clusterOrigin] }
  const found = useQuery({
    queryKey: keys.top('clients', query),
    queryFn: () => unwrap(api.GET('/v1/clients', { params: { query } })),
    enabled: name !== '',
  })
  return found.data?.items.some((client) => client.name === name) ?? false
}

function Form({ given, onClose }: { given: string; onClose: Props['onClose'] }) {
  const form = useDraft(`machines/${given || 'new'}`, { ...emptyMachine, name: given })
  const { values: draft, set } = form
  const [submitted, setSubmitted] = useState(false)
  const [token, setToken] = useState<MadeJoinToken>()
  const { busy, problem, send } = useSend()
  const exists = useExists(given)
  const again = useMissingMachines().includes(given)
  const isNew = !exists && !again
  const client = isNew ? draft.name.trim() : given
  const noPaths = isNew && draft.only && lines(draft.paths).length === 0
  const submit = () => {
    setSubmitted(true)
    if (client === '' || noPaths) return
    void send(async () => {
      const params = { path: { client } }
      const body = { ...(isNew && enrolmentOf(draft)), ...(again && { again }), zone }
      const created = await unwrap(api.POST('/v1/clients/{client}/enroll', { params, body }))
      form.forget()
      setToken(created)
    })
  }
  if (token) {
    const note = 'The line installs bcm if needed. It works once, within an hour.'
    return (
      <JoinCommand
        token={token}
        label={`Paste this line on ${client}, as root`}
        note={note}
        onClose={(joined) => onClose(joined ? client : undefined)}
      >
        <FirstBackup client={client} since={token.created_at} />
      </JoinCommand>
    )
  }
  return (
    <ServerChoice offered={given === ''} onClose={onClose}>
      <ChangeForm name="add-machine" className="dialog form" onSubmit={submit}>
        <p>
          You get a line to paste on the machine. Its agent then backs up its files, and no other machine needs access
          to them.
        </p>
        {again && <p>The settings of its last enrolment stay.</p>}
        {exists && (
          <p className="drawer-reason">From then on, the paths in the tasks of {client} are paths on that machine.</p>
        )}
        {isNew && (
          <>
            <TextInput
              label="Name"
              placeholder="web-1"
              value={draft.name}
              onChange={(e) => set({ name: e.currentTarget.value })}
              error={problem?.fields.name ?? (submitted && client === '' ? 'Enter a name' : undefined)}
              autoComplete="off"
              spellCheck={false}
              data-autofocus
            />
            <Source
              draft={draft}
              set={set}
              error={
                problem?.fields['task.paths'] ??
                problem?.fields.paths ??
                (submitted && noPaths ? 'Enter at least one path' : undefined)
              }
            />
          </>
        )}
        <FormFoot submitLabel="Show command" busy={busy} problem={problem} draft={form} onCancel={() => onClose()} />
      </ChangeForm>
    </ServerChoice>
  )
}

function Source({
  draft,
  set,
  error,
}: {
  draft: MachineDraft
  set: (change: Partial<MachineDraft>) => void
  error?: string
}) {
  const schedules = useScheduleNames().map(({ value }) => value)
  return (
    <>
      <Radio.Group
        label="Back up"
        value={draft.only ? 'paths' : 'all'}
        onChange={(value) => set({ only: value === 'paths' })}
      >
        <div className="choices choices-tight">
          <Radio value="all" label="The whole machine" description="Without temporary files and downloaded packages." />
          <Radio value="paths" label="Only some folders" />
        </div>
      </Radio.Group>
      {draft.only && (
        <Textarea
          label="Paths"
          description="Absolute paths, one per line."
          placeholder={'/etc\n/srv'}
          rows={3}
          classNames={{ input: 'mono-input' }}
          value={draft.paths}
          onChange={(e) => set({ paths: e.currentTarget.value })}
          error={error}
          spellCheck={false}
        />
      )}
      <Select
        label="Schedule"
        description="Backups are kept for 14 days, 8 weeks and 12 months. You can change the task later."
        data={withStandardSchedules(schedules)}
        value={draft.schedule}
        onChange={(schedule) => set({ schedule: schedule ?? draft.schedule })}
      />
    </>
  )
}
