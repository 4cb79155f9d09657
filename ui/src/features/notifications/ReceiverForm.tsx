import { Checkbox, Radio, Select, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Receiver } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { Drawer } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { type Check, optional, webAddress } from '../../components/form/checks'
import type { Edit } from '../../components/form/edit'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { Weekdays } from '../../components/form/Weekdays'
import { notifySuccess } from '../../components/page/notify'
import { SecretOnce } from '../../components/page/Secret'
import { AlertTypes } from './AlertTypes'
import { type Draft, draftOf, emptyDraft, inputOf } from './draft'
import { showWarnings } from './warnings'

interface Props {
  /** The receiver to edit; "new" to create one. The form is open while this is set. */
  receiver: Receiver | 'new' | undefined
  onClose: () => void
}

/** Form to create or edit a receiver. */
export function ReceiverForm({ receiver, onClose }: Props) {
  return (
    <Drawer
      opened={receiver !== undefined}
      onClose={onClose}
      size={520}
      title={receiver === 'new' ? 'Add receiver' : `Edit ${receiver?.name ?? ''}`}
    >
      {receiver && (
        <Form
          key={receiver === 'new' ? '' : receiver.id}
          receiver={receiver === 'new' ? undefined : receiver}
          onClose={onClose}
        />
      )}
    </Drawer>
  )
}

const chatAddress: Check = (text) =>
  /^[\w+]+:\/\//.test(text.trim()) ? undefined : 'Enter an address that begins with the service, such as slack://'

const severities = [
  { value: 'critical', label: 'Critical only' },
  { value: 'warning', label: 'Critical and warnings' },
  { value: 'notice', label: 'All, including notices' },
]

const fieldTexts = {
  to: { label: 'E-mail addresses' },
  severity: { label: 'Alerts' },
  alerts: { label: 'Only these types' },
  weekdays: { label: 'Days' },
  report_at: { label: 'Daily report at' },
  zone: { label: 'Time zone' },
}

function receiverEdit(id: string): Edit<Draft, Receiver, Receiver> {
  const params = { path: { receiver: id } }

  return {
    read: () => unwrap(api.GET('/v1/receivers/{receiver}', { params })),
    draftOf,
    write: ({ after, headers }) => {
      const { type: _, ...body } = inputOf(after) // the type of a receiver can't be changed
      return unwrap(api.PATCH('/v1/receivers/{receiver}', { params, body, headers }))
    },
  }
}

function Form({ receiver, onClose }: { receiver: Receiver | undefined; onClose: () => void }) {
  const form = useDraft(`receivers/${receiver?.id ?? 'new'}`, () => (receiver ? draftOf(receiver) : emptyDraft), [
    'url',
  ])
  const { values: draft, set } = form
  const [key, setKey] = useState('')
  const { busy, problem, send } = useSend()
  const errors = problem?.fields ?? {}
  const submit = () =>
    send(async () => {
      const saved = receiver
        ? await form.save(receiverEdit(receiver.id))
        : await unwrap(api.POST('/v1/receivers', { body: inputOf(draft) }))
      notifySuccess(`Receiver ${saved.name} saved.`)
      showWarnings(saved.warnings)
      form.forget()
      if (saved.key) setKey(saved.key)
      else onClose()
    })
  if (key) {
    return (
      <SecretOnce
        label="Key of the webhook"
        text={key}
        note="With it, your program can check that a message comes from this cluster (standardwebhooks.com)."
        onClose={onClose}
      />
    )
  }
  return (
    <ChangeForm name="receiver" onSubmit={submit} className="dialog form">
      <TextInput
        label="Name"
        value={draft.name}
        onChange={(e) => set({ name: e.currentTarget.value })}
        error={errors.name}
        autoComplete="off"
        data-autofocus
      />
      {!receiver && (
        <Radio.Group label="Send by" value={draft.type} onChange={(type) => set({ type: type as Draft['type'] })}>
          <div className="choices choices-tight">
            <Radio value="email" label="E-mail" />
            <Radio value="chat" label="Chat service" />
            <Radio value="webhook" label="Webhook" />
          </div>
        </Radio.Group>
      )}
      <Address draft={draft} set={set} errors={errors} kept={receiver?.url ?? ''} />
      <Select
        label="Alerts"
        data={severities}
        value={draft.severity}
        onChange={(severity) => set({ severity: severity ?? 'warning' })}
      />
      <AlertTypes value={draft.alerts} onChange={(alerts) => set({ alerts })} error={errors.alerts} />
      <div className="form-row">
        <TextInput
          label="Hours"
          placeholder="Whole day"
          value={draft.hours}
          onChange={(e) => set({ hours: e.currentTarget.value })}
          error={errors.hours}
        />
        <TextInput
          label="Daily report at"
          placeholder="None"
          value={draft.report_at}
          onChange={(e) => set({ report_at: e.currentTarget.value })}
          error={errors.report_at}
        />
        <TextInput
          label="Time zone"
          value={draft.zone}
          onChange={(e) => set({ zone: e.currentTarget.value })}
          error={errors.zone}
          spellCheck={false}
        />
      </div>
      <p className="cell-muted">
        Hours such as 08:00-18:00. Alerts outside these hours are sent when the hours begin, if they still exist.
      </p>
      <Weekdays
        label="Days"
        description="Every day if none is selected."
        values={draft.weekdays}
        onChange={(weekdays) => set({ weekdays })}
      />
      <Checkbox
        label="Monthly report"
        description="On the first day of each month. E-mails have it as HTML and CSV."
        checked={draft.monthly_report ?? false}
        onChange={(e) => set({ monthly_report: e.currentTarget.checked })}
      />
      <Checkbox label="Enabled" checked={draft.enabled} onChange={(e) => set({ enabled: e.currentTarget.checked })} />
      <FormFoot
        submitLabel={receiver ? 'Save' : 'Send test and save'}
        busy={busy}
        problem={problem}
        draft={form}
        texts={fieldTexts}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}

function Address({
  draft,
  set,
  errors,
  kept,
}: {
  draft: Draft
  set: (change: Partial<Draft>) => void
  errors: Record<string, string>
  kept: string
}) {
  if (draft.type === 'email') {
    return (
      <TextInput
        label="E-mail addresses"
        placeholder="ops@example.org"
        value={draft.to}
        onChange={(e) => set({ to: e.currentTarget.value })}
        error={errors.to}
      />
    )
  }
  const chat = draft.type === 'chat'
  return (
    <CheckedInput
      label={chat ? 'URL of the chat service' : 'URL'}
      description={
        chat
          ? 'For example slack://hook:TOKEN@webhook or ntfy://ntfy.sh/TOPIC. ' +
            'See shoutrrr.nickfedor.com for other services.'
          : 'Receives a signed POST request with JSON.'
      }
      placeholder={kept ? `${kept} (unchanged)` : chat ? 'slack://…' : 'https://…'}
      value={draft.url}
      check={optional(chat ? chatAddress : webAddress)}
      onChange={(text) => set({ url: text })}
      error={errors.url}
    />
  )
}
