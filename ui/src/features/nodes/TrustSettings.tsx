import { Textarea, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Node } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { optional, wholeNumber } from '../../components/form/checks'
import { FormFoot } from '../../components/form/FormFoot'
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

type Change = Pick<NonNullable<Node['server']>, 'trusted_ca' | 'trusted_name' | 'data_port'>

function Body({ node, onClose }: Props) {
  const [change, setChange] = useState<Change>({})
  const [port, setPort] = useState(String(node.server?.data_port || ''))
  const { busy, problem, send } = useSend()
  const shown = { ...node.server, ...change }
  const submit = () =>
    send(async () => {
      const params = { path: { node: node.id } }
      await unwrap(api.PATCH('/v1/nodes/{node}', { params, body: change }))
      notifySuccess(`Settings of ${node.name} saved.`)
      onClose()
    })
  return (
    <ChangeForm name="trust-settings" className="dialog" onSubmit={submit}>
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
      <CheckedInput
        label="TLS data port"
        description="The cluster watches its certificate. The usual port is 11443."
        inputMode="numeric"
        value={port}
        check={optional(wholeNumber(1, 65_535))}
        onChange={(text) => {
          setPort(text)
          setChange({ ...change, data_port: Number(text) })
        }}
        error={problem?.fields.data_port}
      />
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={Object.keys(change).length === 0}
        problem={problem}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
