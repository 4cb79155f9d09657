import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Node, Schemas, SesamServer } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Modal } from '../../components/dialog/Dialog'
import { MoveButton } from '../../components/moves/MoveDialog'
import { Action } from '../../components/page/Action'
import { notifySuccess } from '../../components/page/notify'
import { CheckServer } from './CheckServer'
import { RemoveNodeDialog } from './dialogs'
import { ManageDialog, StandaloneDialog } from './ManageDialog'
import { ServerSettings } from './ServerSettings'

async function change(node: Node, body: Schemas['NodeChange'], state: string) {
  await unwrap(api.PATCH('/v1/nodes/{node}', { params: { path: { node: node.id } }, body }))
  notifySuccess(`${node.name} is ${state}.`)
}

/** The buttons in the head of a server's page, with their dialogs. */
export function ServerActions({ node, server }: { node: Node; server: SesamServer }) {
  const navigate = useNavigate()
  const cannotWrite = useDisabledReason('nodes:write')
  const [open, setOpen] = useState<'manage' | 'standalone' | 'check' | 'settings' | 'disable' | 'remove'>()
  const close = () => setOpen(undefined)
  const managed = node.cluster_mode === 'managed'

  return (
    <>
      {!node.enabled && (
        <Action variant="filled" send={() => change(node, { enabled: true }, 'enabled')} disabledReason={cannotWrite}>
          Enable
        </Action>
      )}
      {node.enabled && !managed && (
        <Action variant="filled" onClick={() => setOpen('manage')} disabledReason={cannotWrite}>
          Manage…
        </Action>
      )}
      <MoveButton from={node.name}>Move clients…</MoveButton>
      {managed && (
        <Action onClick={() => setOpen('standalone')} disabledReason={cannotWrite}>
          Make standalone…
        </Action>
      )}
      {node.enabled && (
        <Action onClick={() => setOpen('check')} disabledReason={cannotWrite}>
          Check…
        </Action>
      )}
      <Action onClick={() => setOpen('settings')} disabledReason={cannotWrite}>
        Settings
      </Action>
      {node.enabled && (
        <Action onClick={() => setOpen('disable')} disabledReason={cannotWrite}>
          Disable…
        </Action>
      )}
      <Action variant="subtle" color="danger" onClick={() => setOpen('remove')} disabledReason={cannotWrite}>
        Remove…
      </Action>

      <Modal opened={open === 'settings'} onClose={close} title={`Settings of ${node.name}`} size={520}>
        {open === 'settings' && <ServerSettings node={node} server={server} onDone={close} />}
      </Modal>
      <Modal opened={open === 'check'} onClose={close} title={`Check ${node.name}`} size={620}>
        {open === 'check' && <CheckServer node={node} onClose={close} />}
      </Modal>
      <ManageDialog node={open === 'manage' ? node : undefined} onClose={close} />
      <StandaloneDialog node={open === 'standalone' ? node : undefined} onClose={close} />
      <RemoveNodeDialog
        nodes={open === 'remove' ? [node] : []}
        onClose={close}
        onRemoved={() => navigate({ to: '/servers' })}
      />
      <ConfirmTyped
        opened={open === 'disable'}
        onClose={close}
        title={`Disable ${node.name}?`}
        confirmLabel="Disable"
        onConfirm={() => change(node, { enabled: false }, 'disabled')}
      >
        <p>
          The cluster stops contacting the server, and closes all connections to it that go through the managers. Its
          users leave the lists, and its clients no longer count as protected.
        </p>
        <p>
          The server itself keeps running.
          {managed && ' Users that you disable or remove can still log in there until you enable it again.'}
        </p>
      </ConfirmTyped>
    </>
  )
}

/** Starts or ends the maintenance of a server. */
export function MaintenanceButton({ node }: { node: Node }) {
  const active = node.mode === 'active'
  const toggle = () =>
    active ? change(node, { mode: 'maintenance' }, 'in maintenance') : change(node, { mode: 'active' }, 'active')

  return (
    <Action send={toggle} disabledReason={useDisabledReason('nodes:write')}>
      {active ? 'Start maintenance' : `End ${node.mode}`}
    </Action>
  )
}
