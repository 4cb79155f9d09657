import { Button, Select } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { type FormEvent, useRef, useState } from 'react'
import { api, requestId, unwrap } from '../../api/client'
import { asProblem, type Problem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Task } from '../../api/types'
import { Modal } from '../../components/dialog/Dialog'
import { useTasks } from '../../components/form/names'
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
  const tasks = useTasks()
  const queries = useQueryClient()
  const navigate = useNavigate()
  const [chosen, setChosen] = useState(task === noTaskSelected ? '' : task)
  const requestKey = useRef(requestId())
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<Problem>()
  const items = tasks.data?.items ?? []
  const picked = items.find((t) => t.id === chosen || refOf(t) === chosen)

  const submit = async (event: FormEvent) => {
    event.preventDefault()
    setBusy(true)
    setProblem(undefined)
    try {
      const headers = { 'Bcm-Request-Id': requestKey.current }
      const backup = await unwrap(api.POST('/v1/backups', { body: { task: picked?.id ?? chosen }, headers }))
      await queries.invalidateQueries({ queryKey: keys.all('backups') })
      await navigate({ to: '/backups/$id', params: { id: backup.id } })
    } catch (thrown) {
      const failed = asProblem(thrown)
      // Without a response, the backup may have started: a retry must use the same idempotency key.
      if (!failed.retryable) requestKey.current = requestId()
      setProblem(failed)
      setBusy(false)
    }
  }

  if (tasks.error) return <ErrorPanel problem={asProblem(tasks.error)} onRetry={() => void tasks.refetch()} />
  if (tasks.data && items.length === 0) {
    return <Empty title="No tasks yet">Create a task first. It defines what to back up.</Empty>
  }
  return (
    <form onSubmit={submit} className="dialog">
      <Select
        label="Task"
        description={source(picked)}
        placeholder="Choose a task"
        inputWrapperOrder={['label', 'input', 'description']}
        data={items.map((t) => ({ value: t.id, label: isRemote(t) ? `${t.name} (${t.origin})` : t.name }))}
        value={picked?.id ?? null}
        onChange={(value) => setChosen(value ?? '')}
        searchable
        nothingFoundMessage="No such task"
        data-autofocus
      />
      {problem && <ErrorPanel problem={problem} />}
      <div className="dialog-buttons">
        <Button variant="default" onClick={onClose}>
          Cancel
        </Button>
        <Button type="submit" disabled={chosen === ''} loading={busy}>
          Run
        </Button>
      </div>
    </form>
  )
}
