import { Select, TextInput } from '@mantine/core'
import { type ReactNode, useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Task } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { aDuration, optional } from '../../components/form/checks'
import type { Edit } from '../../components/form/edit'
import { FormFoot } from '../../components/form/FormFoot'
import { type Draft, useDraft } from '../../components/form/useDraft'
import { notifySuccess } from '../../components/page/notify'
import { useCannotChange, useObjectNames } from '../../components/sesam/servers'
import { lines } from '../../text/lines'
import { emptyDraft, fieldTexts, nameFor } from './draft'
import { eventText, type RemoteDraft, remoteChangeOf, remoteDraftOf } from './remoteDraft'
import { Lines } from './TaskOptions'

interface Props {
  /** SERVER/NAME */
  client: string
  task?: Task
  /** The field that selects the client of a new task. */
  children?: ReactNode
  /** Called with the id of the task if it was saved. */
  onClose: (saved?: string) => void
}

function remoteEdit(task: string, event: number): Edit<RemoteDraft, Task, Task> {
  const params = { path: { task } }
  return {
    read: () => unwrap(api.GET('/v1/tasks/{task}', { params })),
    draftOf: (current) => remoteDraftOf(current, event),
    write: async ({ current, before, after, headers }) => {
      const body = remoteChangeOf(before, after, current.events?.length)
      if (Object.keys(body).length === 0) return current
      return unwrap(api.PATCH('/v1/tasks/{task}', { params, body, headers })) as Promise<Task>
    },
  }
}

/** Form to create or edit a task of a SEP sesam server. */
export function RemoteTaskForm({ client, task, children, onClose }: Props) {
  const [server = '', host = ''] = client.split('/')
  const [event, setEvent] = useState(0)
  const form = useDraft(`server-tasks/${task?.id ?? client}/${event}`, remoteDraftOf(task))
  const { values: draft, set } = form
  const { busy, problem, send } = useSend()
  const cannotChange = useCannotChange(server)
  const errors = problem?.fields ?? {}
  const events = task?.events ?? []
  const defaultName = nameFor({ ...emptyDraft, client: host, paths: draft.paths }, []).replace(/[^\w-]/g, '_')

  const create = () => {
    const required = { client, name: draft.name.trim() || defaultName, source: { paths: lines(draft.paths) } }
    const body = { ...remoteChangeOf(remoteDraftOf(), draft), ...required }
    return unwrap(api.POST('/v1/tasks', { body }))
  }
  const submit = () =>
    send(async () => {
      const saved = await (task ? form.save(remoteEdit(task.id, event)) : create())
      notifySuccess(`Task ${saved.name} ${task ? 'updated' : 'created'}.`)
      form.forget()
      onClose(saved.id)
    })
  const chooseEvent = (index: number) => {
    setEvent(index)
    form.reset({ ...remoteDraftOf(task, index), paths: form.before.paths, max_age: form.before.max_age })
    set({ paths: draft.paths, max_age: draft.max_age })
  }

  return (
    <ChangeForm name="remote-task" onSubmit={submit} className="dialog form">
      {children}
      {cannotChange ? (
        <p className="drawer-reason">{cannotChange}</p>
      ) : (
        <>
          <Lines
            label="Paths"
            note={`Paths on ${host}, one per line, or “all”.`}
            value={draft.paths}
            onChange={(paths) => set({ paths })}
            error={errors['source.paths']}
          />
          {events.length > 1 && (
            <Select
              label="Event to change"
              description="Save before you choose another event. Change its schedule and its level one at a time."
              data={events.map((one, index) => ({ value: String(index), label: eventText(one) }))}
              value={String(event)}
              onChange={(index) => index && chooseEvent(Number(index))}
            />
          )}
          <EventFields server={server} form={form} others={events.toSpliced(event, 1)} errors={errors} />
        </>
      )}
      {!task && (
        <TextInput
          label="Name"
          placeholder={defaultName}
          value={draft.name}
          onChange={(e) => set({ name: e.currentTarget.value })}
          error={errors.name}
        />
      )}
      <CheckedInput
        label="Maximum backup age"
        description="Such as 36h or 8d. With an older backup, the task is overdue. Only the cluster uses this."
        placeholder="From schedule"
        value={draft.max_age}
        check={optional(aDuration)}
        onChange={(text) => set({ max_age: text })}
        error={errors.max_age}
      />
      <FormFoot
        submitLabel={task ? 'Save' : 'Create task'}
        busy={busy}
        disabled={!task && draft.paths.trim() === ''}
        problem={problem}
        draft={form}
        texts={fieldTexts}
        onCancel={() => onClose()}
      />
    </ChangeForm>
  )
}

interface EventProps {
  server: string
  form: Draft<RemoteDraft>
  /** The other events of the task. */
  others: NonNullable<Task['events']>
  errors: Record<string, string>
}

function EventFields({ server, form: { values, before, set }, others, errors }: EventProps) {
  const schedules = useObjectNames(server, 'schedule').filter(
    (name) => name === before.schedule || others.every(({ schedule }) => schedule !== name),
  )
  const field = (name: 'schedule' | 'level' | 'pool') => ({
    value: values[name] || null,
    onChange: (value: string | null) => set({ [name]: value ?? '' }),
    error: errors[name],
    allowDeselect: false,
  })
  // The schedule may only change while the level tells the event from the others, and the other way round.
  const identifies = (name: 'schedule' | 'level') =>
    others.every((other) => before[name] !== '' && values[name] === before[name] && other[name] !== before[name])

  return (
    <>
      <Select
        label="Schedule"
        description={`The schedules of ${server}.`}
        placeholder="None"
        data={schedules}
        disabled={!identifies('level')}
        clearable
        clearButtonProps={{ 'aria-label': 'No schedule' }}
        searchable
        {...field('schedule')}
      />
      <div className="form-row">
        <Select
          label="Level"
          placeholder="full"
          data={['full', 'differential', 'incremental', 'copy']}
          disabled={!identifies('schedule')}
          {...field('level')}
        />
        <Select label="Media pool" data={useObjectNames(server, 'media-pool')} {...field('pool')} />
      </div>
    </>
  )
}
