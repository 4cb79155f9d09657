import { Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import type { Task } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { allTasks } from '../../components/form/names'
import { Empty } from '../../components/page/Empty'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { noTaskSelected } from '../../components/page/search'
import { isRemote, refOf } from '../../components/sesam/origin'
import { sourceText } from '../../text/source'

interface Props {
  /** The task to select at first; noTaskSelected for none; "" while the dialog is closed. */
  task: string
  onClose: () => void
}

/** Runs a task immediately and opens the new backup. */
export function RunDialog({ task, onClose }: Props) {
  return (
    <Modal opened={task !== ''} onClose={onClose} title="Run backup" size={440}>
      {task !== '' && <Body task={task} onClose={onClose} />}
    </Modal>
  )
}

function source(task: Task | undefined): string {
  if (!task) return ' '
  if (isRemote(task)) return `Runs on ${task.origin}${task.client && `, client ${task.client}`}`
  const what = sourceText({ ...task.source, command: task.source.command?.slice(0, 1) })
  return `${what} on ${task.client}`
}

function Body({ task, onClose }: Props) {
  const tasks = useQuery(allTasks)
  const navigate = useNavigate()
  const [chosen, setChosen] = useState(task === noTaskSelected ? '' : task)
  const { busy, problem, send } = useSend()
  const items = tasks.data ?? []
  const picked = items.find((t) => t.id === chosen || refOf(t) === chosen)

  const submit = () =>
    send(async () => {
      const backup = await unwrap(api.POST('/v1/backups', { body: { task: picked?.id ?? chosen } }))
      await navigate({ to: '/backups/$id', params: { id: backup.id } })
    })

  if (tasks.error) return <ErrorPanel problem={asProblem(tasks.error)} onRetry={() => void tasks.refetch()} />
  if (tasks.data && items.length === 0) {
    return <Empty title="No tasks yet">Create a task first. It defines what to back up.</Empty>
  }
  return (
    <ChangeForm name="backups-run" onSubmit={submit} className="dialog">
      <Select
        label="Task"
        description={source(picked)}
        placeholder="Choose a task"
        inputWrapperOrder={['label', 'input', 'description']}
        data={items.map((t) => ({ value: t.id, label: isRemote(t) ? `${t.name} (${t.origin})` : t.name }))}
        value={picked?.id ?? null}
        onChange={(value) => setChosen(value ?? '')}
        searchable
        limit={200}
        nothingFoundMessage="No such task"
        data-autofocus
      />
      <FormFoot submitLabel="Run" busy={busy} disabled={chosen === ''} problem={problem} onCancel={onClose} />
    </ChangeForm>
  )
}
