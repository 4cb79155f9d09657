import { Checkbox, Group, Radio, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useDisabledReason } from '../../api/session'
import type { Task } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { Fold } from '../../components/form/Fold'
import { FormDrawer } from '../../components/form/FormDrawer'
import { FormFoot } from '../../components/form/FormFoot'
import { allTasks, useScheduleNames } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { notifyDeletions, notifySuccess } from '../../components/page/notify'
import { newObject } from '../../components/page/search'
import { isRemote, ownedByCluster } from '../../components/sesam/origin'
import { capitalise } from '../../text/format'
import { retentionText } from '../../text/retention'
import { ScheduleFormDrawer } from '../schedules/ScheduleForm'
import { ClientFolders } from './ClientFolders'
import { createTask, ensureSchedule } from './create'
import {
  type Draft,
  draftOf,
  emptyDraft,
  fieldProblems,
  fieldTexts,
  keptBy,
  nameFor,
  pathsExpectedNow,
  type SectionProps,
  sourceKinds,
} from './draft'
import { taskEdit } from './edit'
import { useFolderSource } from './folders'
import { MachineField } from './MachineField'
import { PathChecks } from './PathChecks'
import { RemoteTaskForm } from './RemoteTaskForm'
import { ScheduleField } from './ScheduleField'
import { useTask } from './TaskDrawer'
import { advancedFields, Lines, TaskOptions } from './TaskOptions'
import { type PasswordProps, WorkloadFields } from './WorkloadFields'

interface Props {
  /** Name of the task; newObject for a new one; "" when the drawer is closed. */
  task: string
  /** The client of a new task, as SERVER/NAME for that of a server; "" if it is not chosen yet. */
  client: string
  /** The task whose settings a new one begins with; "" for none. */
  like: string
  /** Called with the name or id of the task if it was saved. */
  onClose: (saved?: string) => void
}

/** Form to create or edit a task. */
export function TaskFormDrawer({ task, client, like, onClose }: Props) {
  const original = useTask(like).data
  return (
    <FormDrawer noun="task" name={task} query={useTask(task)} size={620} onClose={() => onClose()}>
      {(data) =>
        data && isRemote(data) ? (
          <RemoteTaskForm key={data.id} task={data} client={`${data.origin}/${data.client}`} onClose={onClose} />
        ) : (
          (like === '' || original) && (
            <Form
              key={data?.id ?? original?.id ?? client}
              task={data}
              original={original}
              client={client}
              onClose={onClose}
            />
          )
        )
      }
    </FormDrawer>
  )
}

/** The fields among the options. An error in one of them unfolds it. */
const options = ['name', 'labels', 'exclude', 'as', 'retention', ...advancedFields]

function Form({
  task,
  original,
  client,
  onClose,
}: { task?: Task; original?: Task } & Pick<Props, 'client' | 'onClose'>) {
  const form = useDraft(`tasks/${task?.id ?? `new/${original?.id ?? client}`}`, () => {
    if (task) return draftOf(task)
    return original ? { ...draftOf(original), name: '' } : { ...emptyDraft, client }
  })
  const { values: draft, set } = form
  const [submitted, setSubmitted] = useState(false)
  const [password, setPassword] = useState('')
  const [addsSchedule, setAddsSchedule] = useState(false)
  const secrets = draft.kind === 'postgres' && password ? { PGPASSWORD: password } : undefined
  // If the task exists after all, its name is taken, and the derived one would become that of a second task.
  const { busy, problem, send } = useSend(({ retryable }) => retryable && set({ name }))
  const cannotRun = useDisabledReason('backups:run')
  const schedules = useScheduleNames().map((s) => s.value)
  const taken = ownedByCluster(useQuery({ ...allTasks, enabled: !task }).data ?? []).map(({ name }) => name)
  const defaultName = nameFor(draft, taken)
  const name = draft.name.trim() || (task?.name ?? defaultName)
  const missing = fieldProblems(draft)
  const errors: SectionProps['errors'] = { ...problem?.fields, ...(submitted && missing) }

  const submit = () => {
    setSubmitted(true)
    if (Object.keys(missing).length > 0) return
    void send(async () => {
      if (task) await ensureSchedule(draft.schedule, schedules)
      const allowOverlap = form.isConfirmed('allow_overlap')
      const input = { ...draft, name, secrets, allowOverlap, run: draft.run && !cannotRun }
      const saved = await (task
        ? form.save(taskEdit(task.id, secrets, allowOverlap))
        : form.asking(() => createTask(input, schedules, original)))
      notifySuccess(`Task ${saved.name} ${task ? 'updated' : 'created'}.`)
      notifyDeletions(saved.deletes)
      form.forget()
      onClose(saved.name)
    })
  }

  const part: SectionProps = { draft, errors, task, set }
  if (draft.client.includes('/') && !draft.new_client) {
    const close = (saved?: string) => {
      form.forget()
      onClose(saved)
    }
    return (
      <RemoteTaskForm key={draft.client} client={draft.client} onClose={close}>
        <MachineField {...part} />
      </RemoteTaskForm>
    )
  }

  const closeScheduleForm = (saved?: string) => {
    setAddsSchedule(false)
    if (saved) set({ schedule: saved })
  }

  return (
    <>
      <ScheduleFormDrawer schedule={addsSchedule ? newObject : ''} onClose={closeScheduleForm} />
      <ChangeForm name="task" onSubmit={submit} className="dialog form">
        {original?.secrets?.length ? (
          <p className="drawer-note">The secrets of {original.name} are not copied.</p>
        ) : null}
        <MachineField {...part} />
        {draft.client !== '' && (
          <>
            <SourceFields {...part} password={password} setPassword={setPassword} />
            <ScheduleField {...part} onNew={() => setAddsSchedule(true)} />
            <Fold
              title="Name, retention and other options"
              summary={optionsSummary(draft, name)}
              openAtFirst={(task ?? original) !== undefined}
              hasError={options.some((field) => errors[field])}
            >
              <TaskOptions {...part} defaultName={defaultName} />
            </Fold>
            {!task && (
              <Checkbox
                label="Start the first backup now"
                checked={draft.run && !cannotRun}
                disabled={cannotRun !== undefined}
                description={cannotRun}
                onChange={(e) => set({ run: e.currentTarget.checked })}
              />
            )}
          </>
        )}
        <FormFoot
          submitLabel={task ? 'Save' : 'Create task'}
          busy={busy}
          problem={problem}
          draft={form}
          texts={fieldTexts}
          onCancel={() => onClose()}
        />
      </ChangeForm>
    </>
  )
}

/** Describes the options of a task in one line. */
function optionsSummary(draft: Draft, name: string): string {
  const kept = retentionText(keptBy(draft))
  return `${name} keeps ${/(backups|log)$/.test(kept) ? kept : `${kept} backups`}.`
}

function SourceFields(props: SectionProps & PasswordProps) {
  const { draft, set, errors, task } = props
  const reader = useFolderSource(draft, task)
  return (
    <>
      <Radio.Group label="Source type" value={draft.kind} onChange={(kind) => set({ kind: kind as Draft['kind'] })}>
        <Group mt={6} gap="xs" style={{ columnGap: 20 }}>
          {Object.entries(sourceKinds).map(([kind, text]) => (
            <Radio key={kind} value={kind} label={capitalise(text)} />
          ))}
        </Group>
      </Radio.Group>
      {draft.kind === 'paths' ? (
        <>
          {reader && <ClientFolders key={draft.client} reader={reader} draft={draft} set={set} task={task} />}
          <Lines
            label="Paths"
            note="The chosen folders. You can also type absolute paths, one per line."
            value={draft.paths}
            onChange={(text) => set({ paths: text })}
            error={errors.paths ?? (errors.exclude || errors.as ? undefined : errors.source)}
          />
          {reader && <PathChecks reader={reader} paths={pathsExpectedNow(draft)} />}
        </>
      ) : draft.kind !== 'command' ? (
        <WorkloadFields {...props} kind={draft.kind} />
      ) : (
        <>
          <Checkbox
            label="Run in a shell"
            description="For pipes and variables, such as “pg_dump $DATABASE”."
            checked={draft.shell}
            onChange={(e) => set({ shell: e.currentTarget.checked })}
          />
          <Lines
            label="Command"
            note={
              draft.shell
                ? 'A shell script. The backup fails if any part of a pipe fails.'
                : 'The program and its arguments, one per line.'
            }
            value={draft.command}
            onChange={(command) => set({ command })}
            error={errors.command ?? errors.source}
          />
          <TextInput
            label="File name"
            description="Name of the output in the backup."
            placeholder="db.sql"
            value={draft.file}
            onChange={(e) => set({ file: e.currentTarget.value })}
            error={errors['source.name']}
          />
        </>
      )}
    </>
  )
}
