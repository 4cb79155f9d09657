import { Radio } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Node } from '../../api/types'
import { sendEach } from '../../components/change/sendEach'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ObjectList } from '../../components/dialog/ObjectList'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { capitalise, plural } from '../../text/format'
import { DrainObstacles } from './Impact'
import { modes } from './search'

const modeDescriptions: Record<(typeof modes)[number], string> = {
  active: 'Normal operation.',
  draining: 'Finishes running jobs and gets no new ones. Its data stays.',
  maintenance: 'Runs no jobs and raises no alerts. Its data stays.',
}

interface Props {
  /** The nodes to change. The dialog is open while there are any. */
  nodes: Node[]
  onClose: () => void
  /** Called with the ids that could not be changed. */
  onDone: (failed: string[]) => void
}

/** Sets the mode of one or several nodes. */
export function ModeDialog(props: Props) {
  const { nodes, onClose } = props
  const title = `Mode of ${nodes.length === 1 ? nodes[0]!.name : plural(nodes.length, 'node')}`
  return (
    <Modal opened={nodes.length > 0} onClose={onClose} title={title} size={440}>
      {nodes.length > 0 && <Body {...props} />}
    </Modal>
  )
}

function Body({ nodes, onClose, onDone }: Props) {
  const present = nodes.length === 1 ? nodes[0]!.mode : ''
  const [mode, setMode] = useState(present)
  const { busy, problem, send } = useSend()

  const submit = () =>
    send(async () => {
      const failed = await sendEach(
        nodes,
        (n) => `Mode of ${plural(n, 'node')} set to ${mode}.`,
        (node) =>
          unwrap(api.PATCH('/v1/nodes/{node}', { params: { path: { node } }, body: { mode: mode as 'active' } })),
      )
      onDone(failed)
      onClose()
    })

  return (
    <ChangeForm name="mode" onSubmit={submit} className="dialog">
      {nodes.length > 1 && <ObjectList objects={nodes} />}
      <Radio.Group value={mode} onChange={setMode} aria-label="Mode">
        <div className="choices">
          {modes.map((value) => (
            <Radio key={value} value={value} label={capitalise(value)} description={modeDescriptions[value]} />
          ))}
        </div>
      </Radio.Group>
      {mode === 'draining' && <DrainObstacles nodes={nodes} />}
      <FormFoot submitLabel="Set mode" busy={busy} disabled={mode === present} problem={problem} onCancel={onClose} />
    </ChangeForm>
  )
}
