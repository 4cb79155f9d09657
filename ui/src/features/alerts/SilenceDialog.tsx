import { TextInput } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import type { FormEvent } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Alert } from '../../api/types'
import { Modal } from '../../components/dialog/Dialog'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { useSend } from '../../components/form/useSend'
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
  const queries = useQueryClient()
  const form = useDraft(`alerts/${alert.id}/silence`, { until: '', reason: '' })
  const { until, reason } = form.values
  const { busy, problem, send } = useSend()
  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async (requestKey) => {
      const body = { reason, ...(until && { until: new Date(until).toISOString() }) }
      await unwrap(
        api.PUT('/v1/alerts/{alert}/silence', {
          params: { path: { alert: alert.id } },
          body,
          headers: { 'Bcm-Request-Id': requestKey },
        }),
      )
      await queries.invalidateQueries({ queryKey: keys.all('alerts') })
      notifySuccess('The alert is silenced.')
      form.forget()
      onClose()
    })
  }
  return (
    <form className="dialog" onSubmit={submit}>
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
      <FormFoot
        submitLabel="Silence"
        busy={busy}
        problem={problem}
        fields={['until', 'reason']}
        draft={form}
        onCancel={onClose}
      />
    </form>
  )
}
