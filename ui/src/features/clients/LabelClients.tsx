import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { type Named, sendEach } from '../../components/change/sendEach'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ObjectList } from '../../components/dialog/ObjectList'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedLines } from '../../components/form/CheckedInput'
import { labelNames, labelPairs } from '../../components/form/checks'
import { FormFoot } from '../../components/form/FormFoot'
import { plural } from '../../text/format'
import { changedLabels } from '../../text/lines'

interface Props {
  /** None when the dialog is closed. */
  clients: Named[]
  onClose: () => void
  /** Called with the ids that could not be changed. */
  onDone: (failed: string[]) => void
}

/** Adds labels to many clients, or removes some. */
export function LabelClients({ clients, onClose, onDone }: Props) {
  return (
    <Modal opened={clients.length > 0} onClose={onClose} title={`Label ${plural(clients.length, 'client')}`}>
      {clients.length > 0 && <Form clients={clients} onClose={onClose} onDone={onDone} />}
    </Modal>
  )
}

function Form({ clients, onClose, onDone }: Props) {
  const [added, setAdded] = useState('')
  const [removed, setRemoved] = useState('')
  const { busy, problem, send } = useSend()

  const label = async (client: string) => {
    const params = { path: { client } }
    const { labels, index } = await unwrap(api.GET('/v1/clients/{client}', { params }))
    const body = { labels: changedLabels(labels, added, removed) }
    await unwrap(api.PATCH('/v1/clients/{client}', { params, body, headers: { 'If-Match': `"${index}"` } }))
  }

  const submit = () =>
    send(async () => {
      const failed = await sendEach(clients, (n) => `${plural(n, 'client')} changed.`, label)
      onDone(failed)
      if (failed.length === 0) onClose()
    })

  return (
    <ChangeForm name="label-clients" onSubmit={submit} className="dialog form">
      <ObjectList objects={clients} />
      <CheckedLines
        label="Add labels"
        description="name=value, one per line. Groups that are limited to a label gain access."
        value={added}
        check={labelPairs}
        onChange={(text) => setAdded(text)}
        data-autofocus
      />
      <CheckedLines
        label="Remove labels"
        description="Their names"
        value={removed}
        check={labelNames}
        onChange={(text) => setRemoved(text)}
      />
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={!(added + removed).trim()}
        problem={problem}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
