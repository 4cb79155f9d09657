import { Radio, SegmentedControl, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Schedule } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import type { FieldTexts } from '../../components/form/ConflictQuestion'
import { aDuration, optional } from '../../components/form/checks'
import type { Edit } from '../../components/form/edit'
import { FormDrawer } from '../../components/form/FormDrawer'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { notifyDeletions, notifySuccess } from '../../components/page/notify'
import { PreviewRuns } from '../../components/runs/NextRuns'
import { zone } from '../../text/format'
import { changeOf, type Draft, draftOf, emptyDraft, inputOf, ruleProblem, rulesText } from './draft'
import { Rules } from './Rules'
import { useSchedule } from './ScheduleDrawer'

interface Props {
  /** Name of the schedule; newObject for a new one; "" when the drawer is closed. */
  schedule: string
  /** Called with the name of the schedule if it was saved. */
  onClose: (saved?: string) => void
}

/** Form to create or edit a schedule. */
export function ScheduleFormDrawer({ schedule, onClose }: Props) {
  return (
    <FormDrawer noun="schedule" name={schedule} query={useSchedule(schedule)} size={560} onClose={() => onClose()}>
      {(data) => <Form key={data?.id} schedule={data} onClose={onClose} />}
    </FormDrawer>
  )
}

const fieldTexts: FieldTexts = {
  kind: { label: 'Type', show: (kind: string) => (kind === 'cron' ? 'cron expression' : 'days and times') },
  cron: { label: 'Cron expression' },
  rules: { label: 'Days and times', show: rulesText },
  zone: { label: 'Time zone' },
  jitter: { label: 'Spread starts over' },
}

function scheduleEdit(id: string): Edit<Draft, Schedule, Schedule> {
  const params = { path: { schedule: id } }

  return {
    read: () => unwrap(api.GET('/v1/schedules/{schedule}', { params })),
    draftOf,
    selectors: { kind: ['cron', 'rules'] },
    write: ({ before, after, headers }) =>
      unwrap(api.PATCH('/v1/schedules/{schedule}', { params, body: changeOf(before, after), headers })),
  }
}

function Form({ schedule, onClose }: { schedule?: Schedule; onClose: Props['onClose'] }) {
  const form = useDraft(`schedules/${schedule?.id ?? 'new'}`, () =>
    schedule ? draftOf(schedule) : { ...emptyDraft, zone },
  )
  const { values: draft, set } = form
  const [submitted, setSubmitted] = useState(false)
  const { busy, problem, send } = useSend()
  const lacksDays = draft.kind === 'calendar' && draft.rules.some(ruleProblem)
  const nameless = draft.name.trim() === ''

  const submit = () => {
    setSubmitted(true)
    if (nameless || lacksDays) return
    void send(async () => {
      const saved = schedule
        ? await form.save(scheduleEdit(schedule.id))
        : await unwrap(api.POST('/v1/schedules', { body: inputOf(draft) }))
      notifySuccess(schedule ? `Schedule ${saved.name} updated.` : `Schedule ${saved.name} created.`)
      notifyDeletions(saved.deletes)
      form.forget()
      onClose(saved.name)
    })
  }

  const errors = problem?.fields ?? {}
  return (
    <ChangeForm name="schedule" onSubmit={submit} className="dialog form">
      <TextInput
        label="Name"
        value={draft.name}
        onChange={(e) => set({ name: e.currentTarget.value })}
        error={errors.name ?? (submitted && nameless ? 'Enter a name' : undefined)}
        autoComplete="off"
        spellCheck={false}
        data-autofocus
      />
      <SegmentedControl
        data={[
          { value: 'calendar', label: 'Days and times' },
          { value: 'cron', label: 'Cron expression' },
        ]}
        value={draft.kind}
        onChange={(kind) => set({ kind })}
        aria-label="Type"
      />
      {draft.kind === 'cron' ? (
        <TextInput
          label="Cron expression"
          description="Minute, hour, day of month, month and day of week, or a shortcut such as @daily."
          classNames={{ input: 'mono-input' }}
          value={draft.cron}
          onChange={(e) => set({ cron: e.currentTarget.value })}
          error={errors.cron}
          spellCheck={false}
          autoComplete="off"
        />
      ) : (
        <Rules rules={draft.rules} onChange={(rules) => set({ rules })} error={errors.calendar} />
      )}
      <Limits draft={draft} set={set} errors={errors} />
      <h2>Next runs</h2>
      {!lacksDays && <PreviewRuns input={{ ...inputOf(draft), name: draft.name.trim() || 'new' }} />}
      <FormFoot
        submitLabel={schedule ? 'Save' : 'Create schedule'}
        busy={busy}
        problem={problem}
        draft={form}
        texts={fieldTexts}
        onCancel={() => onClose()}
      />
    </ChangeForm>
  )
}

function Limits({
  draft,
  set,
  errors,
}: {
  draft: Draft
  set: (change: Partial<Draft>) => void
  errors: Record<string, string>
}) {
  return (
    <>
      <div className="form-row">
        <TextInput
          label="Time zone"
          placeholder="UTC"
          value={draft.zone}
          onChange={(e) => set({ zone: e.currentTarget.value })}
          error={errors.zone}
          spellCheck={false}
        />
        <CheckedInput
          label="Window"
          placeholder="No limit"
          value={draft.window}
          check={optional(aDuration)}
          onChange={(text) => set({ window: text })}
          error={errors.window}
        />
        <CheckedInput
          label="Spread starts over"
          placeholder="Off"
          value={draft.jitter}
          check={optional(aDuration)}
          onChange={(text) => set({ jitter: text })}
          error={errors.jitter}
        />
      </div>
      <p className="cell-muted">
        The window is how late a run may start, such as 4h. To avoid starting all tasks at once, spread their starts
        over a period such as 15m.
      </p>
      <Radio.Group
        label="Missed runs"
        value={draft.missed}
        onChange={(missed) => set({ missed })}
        error={errors.missed}
      >
        <div className="choices choices-tight">
          <Radio value="run_once" label="Catch up once" />
          <Radio value="skip" label="Skip" />
        </div>
      </Radio.Group>
    </>
  )
}
