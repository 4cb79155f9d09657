import { Radio } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Node, Schemas, SyncDiff } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { AccessChanges } from '../../components/sesam/AccessChanges'
import { ObjectNotes } from '../../components/sesam/ObjectNotes'
import { SyncSteps, Unsynced } from '../../components/sesam/SyncSteps'
import { kindsText } from '../../components/sesam/sync'
import { capitalise, count } from '../../text/format'
import { policyText } from './ServerSettings'

interface Props {
  /** The server. The dialog is open while this is set. */
  node: Node | undefined
  onClose: () => void
}

/** Lets the cluster manage a server, after a preview of the changes. */
export function ManageDialog({ node, onClose }: Props) {
  return (
    <Modal opened={node !== undefined} onClose={onClose} title={`Manage ${node?.name ?? ''}`} size={720}>
      {node && <Body node={node} onClose={onClose} />}
    </Modal>
  )
}

function Body({ node, onClose }: { node: Node; onClose: () => void }) {
  const diff = useQuery({
    queryKey: [...keys.one('sync', node.id), 'diff'],
    queryFn: () => unwrap(api.GET('/v1/sync/{node}/diff', { params: { path: { node: node.id } } })),
    staleTime: 0,
    gcTime: 0,
  })
  if (diff.error) return <ErrorPanel problem={asProblem(diff.error)} onRetry={() => void diff.refetch()} />
  if (!diff.data) return <p className="cell-muted">Preparing the preview…</p>
  return <Choice node={node} diff={diff.data} onClose={onClose} />
}

function Choice({ node, diff, onClose }: { node: Node; diff: SyncDiff; onClose: () => void }) {
  const [choice, setChoice] = useState('take-over')
  const { busy, problem, send } = useSend()
  const takeOver = choice === 'take-over'
  const submit = () =>
    send(async () => {
      const body = { cluster_mode: 'managed', take_over: takeOver }
      await unwrap(
        api.PATCH('/v1/nodes/{node}', {
          params: { path: { node: node.id } },
          body,
        }),
      )
      notifySuccess(`The cluster now manages ${node.name}.`)
      onClose()
    })
  return (
    <ChangeForm name="manage" className="dialog" onSubmit={submit}>
      <p>
        The cluster keeps the users, groups and access lists of {node.name} in sync. Clients, tasks, schedules and
        backups on the server stay unchanged. Nothing has changed yet.
      </p>
      <p>
        Later changes on the server follow its drift policy, which is in its settings.{' '}
        <b>{policyText(node.server?.drift_policy ?? '')}.</b> The audit trail records what is undone.
      </p>
      {diff.stale && <p className="drawer-reason">The server is unreachable, so this preview may be out of date.</p>}
      <Unsynced of={diff} />
      <Radio.Group
        value={choice}
        onChange={setChoice}
        label={`Only on the server: ${kindsText(diff.take_over) || 'no users or groups'}`}
      >
        <div className="choices">
          <Radio
            value="take-over"
            label="Take over"
            description="Import them for this server only. Existing accounts keep their passwords and rights."
          />
          <Radio
            value="disable"
            label="Disable"
            description="Disable them without deleting them, and apply the cluster’s settings."
          />
        </div>
      </Radio.Group>
      {takeOver && diff.with_take_over && <TakeOver preview={diff.with_take_over} />}
      {choice === 'disable' && (diff.steps.length === 0 ? <p>No changes.</p> : <SyncSteps diff={diff} brief />)}
      <FormFoot submitLabel="Manage server" busy={busy} problem={problem} onCancel={onClose} />
    </ChangeForm>
  )
}

function TakeOver({ preview: { error, people, imports, conflicts } }: { preview: Schemas['TakeOverPreview'] }) {
  if (error) return <p className="drawer-reason">{capitalise(error)}</p>
  return (
    <>
      <AccessChanges people={people} />
      <ObjectNotes title={`${count(imports.length)} to import`} objects={imports} />
      <ObjectNotes title={`${count(conflicts.length)} to decide later`} objects={conflicts} />
    </>
  )
}

/** Ends the management of a server by the cluster. */
export function StandaloneDialog({ node, onClose }: Props) {
  const confirm = async () => {
    await unwrap(
      api.PATCH('/v1/nodes/{node}', { params: { path: { node: node!.id } }, body: { cluster_mode: 'standalone' } }),
    )
    notifySuccess(`${node!.name} is now standalone.`)
  }
  return (
    <ConfirmTyped
      opened={node !== undefined}
      onClose={onClose}
      title={`Make ${node?.name ?? ''} standalone?`}
      phrase={node?.name}
      confirmLabel="Make standalone"
      cancelLabel="Keep managed"
      onConfirm={confirm}
    >
      <p>
        The server keeps its current users, groups and access lists, but no longer receives changes from the cluster.
        Users that you disable here can still log in there.
      </p>
    </ConfirmTyped>
  )
}
