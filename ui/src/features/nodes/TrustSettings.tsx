import { NumberInput, Textarea, TextInput } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Node } from '../../api/types'
import { Modal } from '../../components/dialog/Dialog'
import { FormFoot } from '../../components/form/FormFoot'
import { useSend } from '../../components/form/useSend'
import { notifySuccess } from '../../components/page/notify'

interface Props {
  node: Node
  onClose: () => void
}

/** Sets the CA and the name by which a server is trusted, and the number of its data port. */
export function TrustSettings({ node, opened, onClose }: Props & { opened: boolean }) {
  return (
    <Modal opened={opened} onClose={onClose} title={`CA and data port of ${node.name}`} size={560}>
      {opened && <Body node={node} onClose={onClose} />}
    </Modal>
  )
}

const fields = ['trusted_ca', 'trusted_name', 'data_port'] as const
type Change = Pick<NonNullable<Node['server']>, (typeof fields)[number]>

function Body({ node, onClose }: Props) {
  const queries = useQueryClient()
  const [change, setChange] = useState<Change>({})
  const { busy, problem, send } = useSend()
  const shown = { ...node.server, ...change }
  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async (requestKey) => {
      const params = { path: { node: node.id } }
      await unwrap(api.PATCH('/v1/nodes/{node}', { params, body: change, headers: { 'Bcm-Request-Id': requestKey } }))
      await queries.invalidateQueries({ queryKey: keys.all('nodes') })
      notifySuccess(`Settings of ${node.name} saved.`)
      onClose()
    })
  }
  return (
    <form className="dialog" onSubmit={submit} noValidate>
      <Textarea
        label="Trusted CA"
        description="In PEM format. The server then stays connected when this CA renews its certificate."
        classNames={{ input: 'cell-mono' }}
        rows={6}
        spellCheck={false}
        value={shown.trusted_ca ?? ''}
        onChange={(event) => setChange({ ...change, trusted_ca: event.currentTarget.value })}
        error={problem?.fields.trusted_ca}
        data-autofocus
      />
      <TextInput
        label="Name in the certificate"
        description="Only if it differs from the host in the server’s address."
        value={shown.trusted_name ?? ''}
        onChange={(event) => setChange({ ...change, trusted_name: event.currentTarget.value.trim() })}
        error={problem?.fields.trusted_name}
      />
      <NumberInput
        label="TLS data port"
        description="The cluster watches its certificate. The usual port is 11443."
        allowDecimal={false}
        allowNegative={false}
        hideControls
        value={shown.data_port || ''}
        onChange={(port) => setChange({ ...change, data_port: Number(port) })}
        error={problem?.fields.data_port}
      />
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={Object.keys(change).length === 0}
        problem={problem}
        fields={fields}
        onCancel={onClose}
      />
    </form>
  )
}
