import { Checkbox } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Node } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { MoveDialog, useCannotMove } from '../../components/moves/MoveDialog'
import { notifySuccess, runForEach } from '../../components/page/notify'
import { useManagedServers } from '../../components/sesam/servers'
import { plural } from '../../text/format'
import { ImpactOf, WaitingDrills } from './Impact'

interface DrainProps {
  /** The nodes to drain. The dialog is open while there are any. */
  nodes: Node[]
  onClose: () => void
  /** Called with the ids that could not be drained. */
  onDone: (failed: string[]) => void
}

/** Drains nodes: they finish their jobs and get no new ones. A single server hands its clients to another. */
export function DrainDialog({ nodes, onClose, onDone }: DrainProps) {
  const queries = useQueryClient()
  const singleNode = nodes.length === 1 ? nodes[0] : undefined
  const running = nodes.reduce((sum, node) => sum + node.running, 0)
  const confirm = async () => {
    const drain = (node: string) => unwrap(api.POST('/v1/nodes/{node}/drain', { params: { path: { node } } }))
    const failed = await runForEach(
      nodes.map((node) => node.id),
      (n) => `Draining ${plural(n, 'node')}.`,
      drain,
    )
    await queries.invalidateQueries({ queryKey: keys.all('nodes') })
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
      confirmLabel="Drain"
      onConfirm={confirm}
    >
      <p>
        New backups run on other nodes, or wait if they need local files or commands.{' '}
        {running === 0 ? 'No jobs are running now.' : `${plural(running, 'running job')} will finish first.`} Other
        nodes take over the assigned clients and copy the data. To end draining, use “Change mode”.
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
      {nodes.map((node) => (
        <WaitingDrills key={node.id} node={node} />
      ))}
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
export function RemoveNodeDialog({ nodes, onClose, onRemoved }: RemoveProps) {
  const queries = useQueryClient()
  const [force, setForce] = useState(false)
  const node = nodes[0]
  const close = () => {
    setForce(false)
    onClose()
  }
  const confirm = async () => {
    await unwrap(
      api.DELETE('/v1/nodes/{node}', { params: { path: { node: node!.id }, query: force ? { force } : {} } }),
    )
    notifySuccess(`${node!.name} removed.`)
    await onRemoved?.()
    await queries.invalidateQueries({ queryKey: keys.all('nodes') })
    void queries.invalidateQueries({ queryKey: keys.stats })
  }
  return (
    <ConfirmTyped
      opened={node !== undefined}
      onClose={close}
      title={`Remove ${node?.name ?? ''}?`}
      phrase={node?.name}
      confirmLabel="Remove"
      onConfirm={confirm}
    >
      {node?.server ? (
        <p>
          The cluster forgets the definitions and results of this server’s clients. It can then neither move them nor
          stop their old tasks. The server itself stays unchanged, but its clients can no longer reach it through the
          cluster. Its accounts keep working, and the cluster no longer renews its certificate.
        </p>
      ) : (
        <p>
          Its certificate becomes invalid, so it must join again to return.{' '}
          {node?.bucket
            ? 'Its data stays in the bucket, where a new storage with the same configuration finds it.'
            : 'Its data stays on its disks but is no longer accessible.'}
        </p>
      )}
      {node && <ImpactOf node={node} />}
      {(!node?.server || node.cluster_mode === 'managed') && (
        <Checkbox
          size="xs"
          checked={force}
          onChange={(event) => setForce(event.currentTarget.checked)}
          label={
            node?.server
              ? 'Remove even though the cluster manages it'
              : 'Remove even if it is online, has the only complete copy of data, or is the only connection to a server'
          }
        />
      )}
    </ConfirmTyped>
  )
}
