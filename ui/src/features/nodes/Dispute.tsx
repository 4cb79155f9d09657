import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Node } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { machineText } from '../../components/nodes/machine'
import { Action } from '../../components/page/Action'
import { notifySuccess } from '../../components/page/notify'

/** Warns that a node may run on a clone, and lets the user accept that machine. */
export function Dispute({ node, disabledReason }: { node: Node; disabledReason: string | undefined }) {
  const [asks, setAsks] = useState(false)
  const { machine, former_machine: former } = node
  if (!node.disputed || !machine) return null

  const accept = async () => {
    const body = { accept_machine: machine.host }
    await unwrap(api.PATCH('/v1/nodes/{node}', { params: { path: { node: node.id } }, body }))
    notifySuccess(`${machine.host} is now the machine of ${node.name}.`)
  }
  return (
    <>
      <p className="drawer-reason">
        This node runs on {machineText(machine)}, which may be a clone{former && ` of ${machineText(former)}`}. If it is
        one, stop its agent, empty its data directory and start the original.
      </p>
      <div className="drawer-actions">
        <Action onClick={() => setAsks(true)} disabledReason={disabledReason}>
          Accept machine…
        </Action>
      </div>
      <ConfirmTyped
        opened={asks}
        onClose={() => setAsks(false)}
        title={`Accept ${machine.host} as ${node.name}?`}
        phrase={machine.host}
        confirmLabel="Accept"
        onConfirm={accept}
      >
        <p>Backups from this machine then protect their clients, and replace older ones as the retention says.</p>
      </ConfirmTyped>
    </>
  )
}
