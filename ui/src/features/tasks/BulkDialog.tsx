import { Button, Group, Select, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Plan, Task } from '../../api/types'
import { Modal } from '../../components/dialog/Dialog'
import { FormFoot } from '../../components/form/FormFoot'
import { useScheduleNames } from '../../components/form/names'
import { useSend } from '../../components/form/useSend'
import { notifyDeletions, notifySuccess } from '../../components/page/notify'
import { capitalise, count, plural } from '../../text/format'
import { rules } from '../../text/retention'
import { type BulkDraft, bulkChange, changeText, deletionsOf, emptyBulkDraft, submitText, warningText } from './bulk'
import { Lines } from './TaskOptions'

interface Props {
  /** None when the dialog is closed. */
  tasks: Task[]
  onClose: () => void
}

/** Changes the schedule, retention, labels and excludes of many tasks, with a preview. */
export function BulkDialog({ tasks, onClose }: Props) {
  return (
    <Modal opened={tasks.length > 0} onClose={onClose} title={`Change ${plural(tasks.length, 'task')}`} size={680}>
      {tasks.length > 0 && <Form tasks={tasks} onClose={onClose} />}
    </Modal>
  )
}

const noSchedule = '(none)'
const maxShortcuts = 12
const typingPause = 300

function Form({ tasks, onClose }: Props) {
  const queries = useQueryClient()
  const [draft, setDraft] = useState(emptyBulkDraft)
  const set = (change: Partial<BulkDraft>) => setDraft({ ...draft, ...change })
  const schedules = useScheduleNames()
  const { busy, problem, send } = useSend()

  const [settled] = useDebouncedValue(draft, typingPause)
  const items = tasks
    .map((task) => ({ task: task.id, change: bulkChange(settled, task) }))
    .filter(({ change }) => Object.keys(change).length > 0)
  const preview = useQuery({
    queryKey: ['preview', items],
    queryFn: () => unwrap(api.PATCH('/v1/tasks', { body: { items, dry_run: true } })),
    enabled: items.length > 0,
    gcTime: 0,
  })
  const plan = settled === draft ? preview.data : undefined

  const submit = (event: FormEvent) => {
    event.preventDefault()
    if (!plan) return
    void send(async () => {
      const sent = unwrap(api.PATCH('/v1/tasks', { body: { items, digest: plan.digest } }))
      sent.catch(() => void preview.refetch()) // the tasks may have changed since the preview
      const made = await sent
      notifySuccess(outcomeText(made))
      notifyDeletions(deletionsOf(made.changes.filter(({ approval }) => !approval)))
      void queries.invalidateQueries({ queryKey: keys.all('tasks') })
      onClose()
    })
  }

  return (
    <form onSubmit={submit} className="dialog form">
      <Select
        label="Schedule"
        placeholder="Unchanged"
        data={[...schedules, { value: noSchedule, label: 'Manual runs only' }]}
        value={draft.schedule === '' ? noSchedule : draft.schedule}
        onChange={(value) => set({ schedule: value === noSchedule ? '' : value })}
        searchable
        selectFirstOptionOnChange
        openOnFocus={false}
        data-autofocus
      />
      <Group gap={6}>
        {schedules.slice(0, maxShortcuts).map(({ value }) => (
          <Button key={value} size="compact-sm" variant="default" onClick={() => set({ schedule: value })}>
            {value}
          </Button>
        ))}
      </Group>
      <fieldset className="bulk-retention">
        <legend>Backups to keep; empty fields stay as they are. A new limit may delete older backups.</legend>
        {rules.map((rule) => (
          <TextInput
            key={rule}
            label={rule === 'last' ? 'Latest' : capitalise(rule)}
            inputMode="numeric"
            value={draft.retention[rule]}
            onChange={(e) =>
              set({ retention: { ...draft.retention, [rule]: e.currentTarget.value.replace(/\D/g, '') } })
            }
          />
        ))}
      </fieldset>
      <div className="form-row">
        <Lines
          label="Add labels"
          note="name=value"
          value={draft.addLabels}
          onChange={(addLabels) => set({ addLabels })}
        />
        <Lines
          label="Remove labels"
          note="Their names"
          value={draft.removeLabels}
          onChange={(removeLabels) => set({ removeLabels })}
        />
        <Lines
          label="Also exclude"
          note="Such as *.tmp"
          value={draft.addExcludes}
          onChange={(addExcludes) => set({ addExcludes })}
        />
      </div>
      {plan && <Preview plan={plan} />}
      <FormFoot
        submitLabel={submitText(plan?.changes ?? [])}
        busy={busy}
        disabled={!plan?.changes.length}
        problem={problem ?? (preview.error ? asProblem(preview.error) : undefined)}
        onCancel={onClose}
      />
    </form>
  )
}

function outcomeText({ changes }: Plan): string {
  const waiting = changes.filter(({ approval }) => approval).length
  const made = `${plural(changes.length - waiting, 'task')} changed.`
  return waiting === 0 ? made : `${made} Another user must approve ${count(waiting)} more on the Approvals page.`
}

function Preview({ plan }: { plan: Plan }) {
  if (plan.changes.length === 0) return <p className="cell-muted">The tasks have these values already.</p>

  return (
    <div className="table-scroll" role="region" aria-label="Preview" tabIndex={0}>
      <table className="plain-table">
        <thead>
          <tr>
            <th>Task</th>
            <th>Changes</th>
          </tr>
        </thead>
        <tbody>
          {plan.changes.map((change) => (
            <tr key={change.name}>
              <td>{change.name}</td>
              <td className="is-text">
                {changeText(change)}
                <span className="cell-warn">{warningText(change)}</span>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
