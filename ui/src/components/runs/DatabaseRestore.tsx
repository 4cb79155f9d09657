import { Button, Select, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import { exactTime, zone, zoneName } from '../../text/format'
import { useSend } from '../change/useSend'
import { ChangeForm } from '../form/ChangeForm'
import { ErrorPanel } from '../page/ErrorPanel'
import { CoverageBar } from './CoverageBar'
import { fieldValue, type Span } from './coverage'
import { useDestinations } from './destinations'
import { JobBadge, JobState } from './JobView'
import { useJob } from './jobs'

interface Props {
  /** The id of a backup, or the name of a task. */
  backup: string
  client: string
  /** The node that has read the server, if it is known. */
  reader: string | undefined
  spans: Span[]
}

/** Restores a PostgreSQL server to a point in time. */
export function DatabaseRestore({ backup, client, reader, spans }: Props) {
  // The text alone would be ambiguous in the hour that is repeated in autumn.
  const [time, setTime] = useState<{ text: string; at?: number }>({ text: '' })
  const [form, setForm] = useState({ node: '', target: '', tablespaces: '' })
  const [job, setJob] = useState('')
  const { busy, problem, send } = useSend()
  const cannotRestore = useDisabledReason('backups:restore')
  const nodes = useDestinations(client, reader)
  const node = form.node || (nodes.find(({ home, disabled }) => home && !disabled)?.value ?? '')
  const until = time.at === undefined ? undefined : new Date(time.at).toISOString()

  const submit = () =>
    send(async () => {
      const body = { node, until, target: form.target.trim(), tablespaces: form.tablespaces.trim() }
      const started = api.POST('/v1/backups/{backup}/restore', { params: { path: { backup } }, body })
      setJob((await unwrap(started)).id)
    })

  return (
    <ChangeForm name="database-restore" onSubmit={submit} className="dialog form">
      <CoverageBar spans={spans} value={time.at} onChange={(at) => setTime({ text: fieldValue(at), at })} />
      <TextInput
        label="Restore to"
        description={`In ${zoneName(zone)}. Leave it empty for the newest state.`}
        type="datetime-local"
        step={1}
        value={time.text}
        onChange={({ currentTarget: { value } }) => setTime({ text: value, at: Date.parse(value) || undefined })}
      />
      <Select
        label="Node"
        data={nodes.map(({ value, disabled }) => ({ value, label: value, disabled }))}
        value={node || null}
        onChange={(value) => setForm({ ...form, node: value ?? '' })}
      />
      <TextInput
        label="New data folder"
        description="It must be empty. Nothing is started. The restore can’t be undone."
        placeholder="/srv/pg"
        value={form.target}
        onChange={(e) => setForm({ ...form, target: e.currentTarget.value })}
      />
      <TextInput
        label="New folder for tablespaces"
        description="Only if the server has some."
        value={form.tablespaces}
        onChange={(e) => setForm({ ...form, tablespaces: e.currentTarget.value })}
      />
      {problem && <ErrorPanel problem={problem} />}
      {job && !problem && <Progress id={job} />}
      <div className="dialog-buttons">
        <Button type="submit" loading={busy} title={cannotRestore} disabled={!node || !form.target || !!cannotRestore}>
          Restore
        </Button>
      </div>
    </ChangeForm>
  )
}

function Progress({ id }: { id: string }) {
  const job = useJob('restores', id).data
  if (!job) return null

  const end = job.until ? exactTime(job.until) : 'the newest state'
  return (
    <>
      <p>
        {`Restore of ${end} to ${job.target}`} <JobBadge job={job} />
      </p>
      <JobState job={job} />
    </>
  )
}
