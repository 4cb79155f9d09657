import { TextInput } from '@mantine/core'
import { api, unwrap } from '../../api/client'
import type { Alert } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { notifySuccess } from '../../components/page/notify'
import { zone, zoneName } from '../../text/format'

interface Props {
  alert: Alert
  opened: boolean
  onClose: () => void
}

/** Stops notifications about an alert until a given time, or until its problem is solved. */
export function SilenceDialog({ alert, opened, onClose }: Props) {
  return (
    <Modal opened={opened} onClose={onClose} title="Silence alert" size={420}>
      {opened && <Body alert={alert} onClose={onClose} />}
    </Modal>
  )
}

function Body({ alert, onClose }: Omit<Props, 'opened'>) {
  const form = useDraft(`alerts/${alert.id}/silence`, { until: '', reason: '' })
  const { until, reason } = form.values
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const body = { reason: reason.trim(), ...(until && { until: new Date(until).toISOString() }) }
      await unwrap(
        api.PUT('/v1/alerts/{alert}/silence', {
          params: { path: { alert: alert.id } },
          body,
        }),
      )
      notifySuccess('The alert is silenced.')
      form.forget()
      onClose()
    })
  return (
    <ChangeForm name="silence" className="dialog" onSubmit={submit}>
      <p>{alert.harm}</p>
      <TextInput
        type="datetime-local"
        label="Until"
        description={`Leave empty to silence it until the problem is solved. Your time zone: ${zoneName(zone)}.`}
        value={until}
        onChange={(e) => form.set({ until: e.currentTarget.value })}
        error={problem?.fields.until}
        data-autofocus
      />
      <TextInput
        label="Reason"
        description="For others who see the alert"
        value={reason}
        onChange={(e) => form.set({ reason: e.currentTarget.value })}
        error={problem?.fields.reason}
      />
      <FormFoot submitLabel="Silence" busy={busy} problem={problem} draft={form} onCancel={onClose} />
    </ChangeForm>
  )
}
