import { TextInput } from '@mantine/core'
import { api, unwrap } from '../../api/client'
import type { Schedule } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { notifySuccess } from '../../components/page/notify'
import { zone, zoneName } from '../../text/format'

/** Pauses a schedule until a given time, or until it is resumed. */
export function PauseDialog({
  schedule,
  opened,
  onClose,
}: {
  schedule: Schedule
  opened: boolean
  onClose: () => void
}) {
  return (
    <Modal opened={opened} onClose={onClose} title={`Pause ${schedule.name}`} size={420}>
      {opened && <Body schedule={schedule} onClose={onClose} />}
    </Modal>
  )
}

function Body({ schedule, onClose }: { schedule: Schedule; onClose: () => void }) {
  const form = useDraft(`schedules/${schedule.id}/pause`, { until: '' })
  const { until } = form.values
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const body = { paused: true, ...(until && { paused_until: new Date(until).toISOString() }) }
      await unwrap(
        api.PATCH('/v1/schedules/{schedule}', {
          params: { path: { schedule: schedule.id } },
          body,
        }),
      )
      notifySuccess(`${schedule.name} is paused.`)
      form.forget()
      onClose()
    })
  return (
    <ChangeForm name="pause" className="dialog" onSubmit={submit}>
      <TextInput
        type="datetime-local"
        label="Until"
        description={`Leave empty to pause until resumed. Your time zone: ${zoneName(zone)}.`}
        value={until}
        onChange={(e) => form.set({ until: e.currentTarget.value })}
        error={problem?.fields.paused_until}
        data-autofocus
      />
      <p className="cell-muted">Runs skipped during a pause are not caught up.</p>
      <FormFoot submitLabel="Pause" busy={busy} problem={problem} draft={form} onCancel={onClose} />
    </ChangeForm>
  )
}
