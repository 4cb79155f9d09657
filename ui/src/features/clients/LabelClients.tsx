import { Textarea } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { Modal } from '../../components/dialog/Dialog'
import { FormFoot } from '../../components/form/FormFoot'
import { useSend } from '../../components/form/useSend'
import { runForEach } from '../../components/page/notify'
import { plural } from '../../text/format'
import { changedLabels } from '../../text/lines'

interface Props {
  /** Their ids; none when the dialog is closed. */
  clients: string[]
  onClose: () => void
}

/** Adds labels to many clients, or removes some. */
export function LabelClients({ clients, onClose }: Props) {
  return (
    <Modal opened={clients.length > 0} onClose={onClose} title={`Label ${plural(clients.length, 'client')}`}>
      {clients.length > 0 && <Form clients={clients} onClose={onClose} />}
    </Modal>
  )
}

function Form({ clients, onClose }: Props) {
  const queries = useQueryClient()
  const [added, setAdded] = useState('')
  const [removed, setRemoved] = useState('')
  const { busy, problem, send } = useSend()

  const label = async (client: string) => {
    const params = { path: { client } }
    const { labels, index } = await unwrap(api.GET('/v1/clients/{client}', { params }))
    const body = { labels: changedLabels(labels, added, removed) }
    await unwrap(api.PATCH('/v1/clients/{client}', { params, body, headers: { 'If-Match': `"${index}"` } }))
  }

  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async () => {
      const failed = await runForEach(clients, (n) => `${plural(n, 'client')} changed.`, label)
      for (const noun of ['clients', 'protection'] as const)
        void queries.invalidateQueries({ queryKey: keys.all(noun) })
      if (failed.length === 0) onClose()
    })
  }

  return (
    <form onSubmit={submit} className="dialog form">
      <Textarea
        label="Add labels"
        description="name=value, one per line. Groups that are limited to a label gain access."
        value={added}
        onChange={(event) => setAdded(event.currentTarget.value)}
        data-autofocus
      />
      <Textarea
        label="Remove labels"
        description="Their names"
        value={removed}
        onChange={(event) => setRemoved(event.currentTarget.value)}
      />
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={!(added + removed).trim()}
        problem={problem}
        onCancel={onClose}
      />
    </form>
  )
}
