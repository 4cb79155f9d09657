import { Button, Group, Select } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import type { Plan, Task } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { labelNames, labelPairs, optional, wholeNumber } from '../../components/form/checks'
import { FormFoot } from '../../components/form/FormFoot'
import { useScheduleNames } from '../../components/form/names'
import { notifyDeletions, notifySuccess } from '../../components/page/notify'
import { capitalise, count, plural } from '../../text/format'
import { rules } from '../../text/retention'
import { type BulkDraft, bulkChange, changeText, deletionsOf, emptyBulkDraft, submitText, warningText } from './bulk'
import { KeptList } from './RetentionPreview'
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
    enabled: items.length > 0 && !labelPairs(settled.addLabels),
    staleTime: 'static', // it must stay as the user has seen it
    gcTime: 0,
  })
  const plan = settled === draft ? preview.data : undefined

  const submit = () => {
    if (!plan) return
    void send(async () => {
      const sent = unwrap(api.PATCH('/v1/tasks', { body: { items, digest: plan.digest } }))
      sent.catch(() => void preview.refetch()) // the tasks may have changed since the preview
      // The answer to a repeated request lists only what still waits, so the preview tells what was changed.
      const waiting = new Set((await sent).changes.filter(({ approval }) => approval).map(({ name }) => name))
      const made = plan.changes.filter(({ name }) => !waiting.has(name))
      notifySuccess(outcomeText(made.length, waiting.size))
      notifyDeletions(deletionsOf(made))
      onClose()
    })
  }

  return (
    <ChangeForm name="tasks-bulk" onSubmit={submit} className="dialog form">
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
          <CheckedInput
            key={rule}
            label={rule === 'last' ? 'Latest' : capitalise(rule)}
            inputMode="numeric"
            value={draft.retention[rule]}
            check={optional(wholeNumber(0))}
            onChange={(text) => set({ retention: { ...draft.retention, [rule]: text } })}
          />
        ))}
      </fieldset>
      <div className="form-row">
        <Lines
          label="Add labels"
          note="name=value"
          value={draft.addLabels}
          check={labelPairs}
          onChange={(addLabels) => set({ addLabels })}
        />
        <Lines
          label="Remove labels"
          note="Their names"
          value={draft.removeLabels}
          check={labelNames}
          onChange={(removeLabels) => set({ removeLabels })}
        />
        <Lines
          label="Also exclude"
          note="Such as *.tmp"
          value={draft.addExcludes}
          onChange={(addExcludes) => set({ addExcludes })}
        />
      </div>
      {plan && <Preview plan={plan} tasks={tasks} draft={settled} />}
      <FormFoot
        submitLabel={submitText(plan?.changes ?? [])}
        busy={busy}
        disabled={!plan?.changes.length}
        problem={problem ?? (preview.error ? asProblem(preview.error) : undefined)}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}

function outcomeText(changed: number, waiting: number): string {
  const made = `${plural(changed, 'task')} changed.`
  return waiting === 0 ? made : `${made} Another user must approve ${count(waiting)} more on the Approvals page.`
}

/** Lists the backups that a new retention deletes, on request. */
function Losses({ task, draft }: { task: Task; draft: BulkDraft }) {
  const [open, setOpen] = useState(false)
  const { retention = task.retention } = bulkChange(draft, task)

  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Which backups</summary>
      {open && <KeptList task={task.id} retention={retention} />}
    </details>
  )
}

function Preview({ plan, tasks, draft }: { plan: Plan; tasks: Task[]; draft: BulkDraft }) {
  if (plan.changes.length === 0) return <p className="cell-muted">The tasks have these values already.</p>

  const lossesFirst = plan.changes.toSorted((a, b) => (b.deletes?.length ?? 0) - (a.deletes?.length ?? 0))
  const byName = new Map(tasks.map((task) => [task.name, task]))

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
          {lossesFirst.map((change) => (
            <tr key={change.name}>
              <td>{change.name}</td>
              <td className="is-text">
                {changeText(change)}
                <span className="cell-warn">{warningText(change)}</span>
                {Boolean(change.deletes?.length) && byName.has(change.name) && (
                  <Losses task={byName.get(change.name)!} draft={draft} />
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
