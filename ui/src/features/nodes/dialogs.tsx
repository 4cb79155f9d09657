import { Checkbox } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Node } from '../../api/types'
import { sendEach } from '../../components/change/sendEach'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { MoveDialog, useCannotMove } from '../../components/moves/MoveDialog'
import { notifySuccess } from '../../components/page/notify'
import { useManagedServers } from '../../components/sesam/servers'
import { plural } from '../../text/format'
import { DrainObstacles, ImpactOf, impactQuery } from './Impact'
import { removalRisks } from './impact'

interface DrainProps {
  /** The nodes to drain. The dialog is open while there are any. */
  nodes: Node[]
  onClose: () => void
  /** Called with the ids that could not be drained. */
  onDone: (failed: string[]) => void
}

/** Drains nodes: they finish their jobs and get no new ones. A single server hands its clients to another. */
export function DrainDialog({ nodes, onClose, onDone }: DrainProps) {
  const singleNode = nodes.length === 1 ? nodes[0] : undefined
  const running = nodes.reduce((sum, node) => sum + node.running, 0)
  const confirm = async () => {
    const drain = (node: string) => unwrap(api.POST('/v1/nodes/{node}/drain', { params: { path: { node } } }))
    const failed = await sendEach(nodes, (n) => `Draining ${plural(n, 'node')}.`, drain)
    onDone(failed)
  }
  const cannotMove = useCannotMove()
  const hasTarget = useManagedServers().some(({ id }) => id !== singleNode?.id)
  if (singleNode?.server && hasTarget && !cannotMove)
    return <MoveDialog opened from={singleNode.name} onClose={onClose} />

  return (
    <ConfirmTyped
      opened={nodes.length > 0}
      onClose={onClose}
      title={singleNode ? `Drain ${singleNode.name}?` : `Drain ${plural(nodes.length, 'node')}?`}
      phrase={singleNode ? undefined : `drain ${nodes.length}`}
      objects={singleNode ? undefined : nodes}
      confirmLabel="Drain"
      onConfirm={confirm}
    >
      <p>
        New backups run on other nodes, or wait if they need local files or commands.{' '}
        {running === 0 ? 'No jobs are running now.' : `${plural(running, 'running job')} will finish first.`} Other
        nodes take over the assigned clients and copy the data, if they can. To end draining, use “Change mode”.
      </p>
      {nodes.some((node) => node.transfers) && (
        <p>Open transfers to SEP sesam servers finish first. A draining node refuses new ones.</p>
      )}
      {nodes.some((node) => node.server) && (
        <p>
          A SEP sesam server keeps its clients, tasks and backups, and its schedules still run. To hand them over, use
          “Move clients” on its page.
        </p>
      )}
      <DrainObstacles nodes={nodes} />
    </ConfirmTyped>
  )
}

interface RemoveProps {
  nodes: Node[]
  onClose: () => void
  /** Leaves a page that would ask for the removed node. */
  onRemoved?: () => Promise<void>
}

/** Removes a node permanently, after its name was typed. */
export function RemoveNodeDialog({ nodes: [node], ...handlers }: RemoveProps) {
  return node && <Removal key={node.id} node={node} {...handlers} />
}

function Removal({ node, onClose, onRemoved }: Omit<RemoveProps, 'nodes'> & { node: Node }) {
  const impact = useQuery(impactQuery(node.id))
  const risks = impact.isPending ? [] : removalRisks(node, impact.data)
  const [accepted, setAccepted] = useState<string[]>([])
  const isAccepted = (risk: string) => accepted.includes(risk)

  const confirm = async () => {
    // Force overrules all reasons, also one that has come up since the dialog was opened.
    const present = removalRisks(node, (await impact.refetch()).data)
    if (!present.every(isAccepted)) throw new Error('Nothing was removed, because the consequences have changed.')

    const query = present.length > 0 ? { force: true } : {}
    await unwrap(api.DELETE('/v1/nodes/{node}', { params: { path: { node: node.id }, query } }))
    notifySuccess(`${node.name} removed.`)
    await onRemoved?.()
  }

  return (
    <ConfirmTyped
      opened
      onClose={onClose}
      title={`Remove ${node.name}?`}
      phrase={node.name}
      confirmLabel="Remove"
      disabled={impact.isPending || !risks.every(isAccepted)}
      onConfirm={confirm}
    >
      <ImpactOf node={node} />
      {node.server ? (
        <p>
          The cluster forgets the definitions and results of this server’s clients. It can then neither move them nor
          stop their old tasks. The server itself stays unchanged, but its clients can no longer reach it through the
          cluster. Its accounts keep working, and the cluster no longer renews its certificate.
        </p>
      ) : (
        <p>
          Its certificate becomes invalid, so it must join again to return.{' '}
          {node.bucket
            ? 'Its data stays in the bucket, where a new storage with the same configuration finds it.'
            : 'Its data stays on its disks but is no longer accessible.'}
        </p>
      )}
      {node.cluster_mode === 'managed' && (
        <p>Make it standalone first, while it is online. Otherwise its own pages keep saying that it is managed.</p>
      )}
      <Checkbox.Group value={accepted} onChange={setAccepted} aria-label="Risks">
        {risks.map((risk) => (
          <Checkbox key={risk} size="xs" mt={6} value={risk} label={`Remove it although ${risk}`} />
        ))}
      </Checkbox.Group>
    </ConfirmTyped>
  )
}
