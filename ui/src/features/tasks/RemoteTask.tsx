import { TextInput } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { type FormEvent, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Task } from '../../api/types'
import { useProtectionOf } from '../../components/alerts/protection'
import { useEscape } from '../../components/dialog/useEscape'
import { FormFoot } from '../../components/form/FormFoot'
import { useSend } from '../../components/form/useSend'
import { Action } from '../../components/page/Action'
import { Details } from '../../components/page/Details'
import { notifySuccess } from '../../components/page/notify'
import { OriginNote, originFacts } from '../../components/sesam/OriginView'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates } from '../../components/status/states'
import { apiDuration, durationText, shortDuration } from '../../text/durations'
import { LastResult, NextRun } from './columns'
import { useRun } from './hooks'

/** Details of a task on a SEP sesam server. Only its maximum backup age belongs to the cluster. */
export function RemoteTask({ task }: { task: Task }) {
  const cannotRun = useDisabledReason('backups:run')
  const cannotWrite = useDisabledReason('data:write')
  const run = useRun()
  const [editing, setEditing] = useState(false)
  const client = useProtectionOf({ name: task.client, origin: task.origin })
  const verdict = client?.tasks.find(({ id }) => id === task.id)
  const gap = client?.missing?.find((one) => one.task === task.name)
  const clientLink = client && (
    <Link to="/clients/$client" params={{ client: client.id }} className="plain-link">
      {task.client}
    </Link>
  )

  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action variant="filled" onClick={() => void run([task.id])} disabledReason={cannotRun}>
          Run now
        </Action>
        <Action onClick={() => setEditing(true)} disabledReason={cannotWrite}>
          Set maximum age
        </Action>
        <Link to="/backups" search={{ task: task.name, origin: task.origin }} className="drawer-link">
          Backups
        </Link>
      </div>
      {editing && <MaxAgeForm task={task} onDone={() => setEditing(false)} />}
      {gap && <p className="drawer-reason">{gap.reason}</p>}
      <OriginNote row={task} />
      <Details
        rows={[
          ['Protection', <StateBadge key="protection" look={lookOf(protectionStates, verdict?.status)} />],
          ['Last result', <LastResult key="last" task={task} link />],
          ['Next run', <NextRun key="next" task={task} />],
          ['Client', clientLink ?? task.client],
          ['Schedule', task.schedule ?? 'none'],
          ['Maximum backup age', durationText(task.max_age) || 'from the schedule'],
          ...originFacts(task),
        ]}
      />
    </div>
  )
}

function MaxAgeForm({ task, onDone }: { task: Task; onDone: () => void }) {
  const queries = useQueryClient()
  const [age, setAge] = useState(shortDuration(task.max_age))
  const { busy, problem, send } = useSend()
  useEscape(true, onDone)

  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async () => {
      const body = { max_age: apiDuration(age) }
      await unwrap(api.PATCH('/v1/tasks/{task}', { params: { path: { task: task.id } }, body }))
      await queries.invalidateQueries({ queryKey: keys.all('tasks') })
      void queries.invalidateQueries({ queryKey: keys.all('protection') })
      notifySuccess(`Maximum backup age of ${task.name} saved.`)
      onDone()
    })
  }

  return (
    <form className="dialog drawer-form" onSubmit={submit} noValidate>
      <TextInput
        label="Maximum backup age"
        description="Such as 36h or 8d. With an older backup, the task is overdue. Nothing changes on the server."
        placeholder="From schedule"
        value={age}
        onChange={(event) => setAge(event.currentTarget.value)}
        error={problem?.fields.max_age}
        autoFocus
      />
      <FormFoot submitLabel="Save" busy={busy} problem={problem} fields={['max_age']} onCancel={onDone} />
    </form>
  )
}
