import { useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import type { Client, ClientMove } from '../../api/types'
import { useProtectionOf } from '../../components/alerts/protection'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { MoveButton } from '../../components/moves/MoveDialog'
import { MoveRow } from '../../components/moves/Moves'
import { Action } from '../../components/page/Action'
import { Card } from '../../components/page/Card'
import { Details } from '../../components/page/Details'
import { OriginNote, originFacts } from '../../components/sesam/OriginView'
import { useCannotChange } from '../../components/sesam/servers'
import { ClientFormDrawer } from './ClientForm'
import { BackUpButton } from './ClientWork'
import { useAssignment } from './hooks'
import { RemoveClients } from './RemoveClients'
import { RetireButton } from './RetireButton'

/** The buttons for a client of a SEP sesam server, with their dialogs. */
export function RemoteActions({ client }: { client: Client }) {
  const navigate = useNavigate()
  const canRun = useRight('backups:run') && !client.retired
  const cannotChange = useCannotChange(client.origin) ?? (client.lost ? `${client.origin} has lost it.` : undefined)
  const [open, setOpen] = useState<'edit' | 'switch' | 'remove'>()
  const close = () => setOpen(undefined)
  const enabled = client.enabled === false
  const verb = enabled ? 'Enable' : 'Disable'
  const owner = client.move && ['moved', 'done'].includes(client.move.status) ? client.move.to : client.origin
  const toggle = async () => {
    await unwrap(api.PATCH('/v1/clients/{client}', { params: { path: { client: client.id } }, body: { enabled } }))
  }

  return (
    <>
      {canRun && <BackUpButton client={client} />}
      <MoveButton from={owner} client={client.name}>
        Move…
      </MoveButton>
      <Action onClick={() => setOpen('edit')} disabledReason={cannotChange}>
        Edit
      </Action>
      <Action onClick={() => setOpen('switch')} disabledReason={cannotChange}>
        {verb}…
      </Action>
      <RetireButton client={client} />
      <Action variant="subtle" color="danger" onClick={() => setOpen('remove')} disabledReason={cannotChange}>
        Remove…
      </Action>
      <ClientFormDrawer client={open === 'edit' ? client.id : ''} onClose={close} />
      <ConfirmTyped
        opened={open === 'switch'}
        onClose={close}
        title={`${verb} ${client.name}?`}
        confirmLabel={verb}
        onConfirm={toggle}
      >
        <p>
          {client.origin} {enabled ? 'may back it up again' : 'no longer backs it up. Its savesets stay'}.
        </p>
      </ConfirmTyped>
      <RemoveClients
        clients={open === 'remove' ? [client] : []}
        onClose={close}
        onDone={(failed) => (failed.length === 0 ? navigate({ to: '/clients' }) : undefined)}
      />
    </>
  )
}

/** Says that a server has lost a client, and offers to bring it back. */
export function LostNote({ client: { name, origin } }: { client: Client }) {
  return (
    <div className="drawer-reason move-row">
      <p>{origin} has lost this client. Bring it back, move it, or retire it if it was deleted on purpose.</p>
      <MoveButton from={origin} client={name} to={origin}>
        Bring back…
      </MoveButton>
    </div>
  )
}

/** Shows the latest move of a client. Each of its steps reloads the other cards. */
export function MoveCard({ client, move }: { client: Client; move: ClientMove }) {
  const queries = useQueryClient()
  useEffect(() => {
    for (const noun of ['tasks', 'backups', 'protection', 'assignments'] as const)
      void queries.invalidateQueries({ queryKey: keys.all(noun) })
  }, [queries, move.updated_at])

  const there = useProtectionOf({ name: client.name, origin: move.to })
  const link = there && there.id !== client.id && (
    <Link to="/clients/$client" params={{ client: there.id }}>
      Show it on {move.to}
    </Link>
  )

  return (
    <Card title="Move" action={link}>
      <MoveRow move={move} />
    </Card>
  )
}

/** Shows where a server's client is defined, and which server receives its requests. */
export function RemoteDetails({ client }: { client: Client }) {
  const assignment = useAssignment(client.id).data?.items[0]
  const rows = originFacts(client)
  if (assignment) rows.unshift(['Responsible', assignment.nodes[0]?.node], ['Requests go to', assignment.server])
  if (!client.lost) rows.unshift(['Enabled', client.enabled ? 'yes' : 'no'], ['Location', client.location ?? '–'])

  return (
    <Card title="Details">
      <div className="card-stack">
        <OriginNote row={client} writable={!useCannotChange(client.origin)} />
        {assignment?.warning && <p className="drawer-reason">{assignment.warning}.</p>}
        <Details rows={rows} />
      </div>
    </Card>
  )
}
