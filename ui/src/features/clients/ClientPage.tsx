import { Button } from '@mantine/core'
import { Link, useNavigate, useParams } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { useDisabledReason, useRight } from '../../api/session'
import type { Client } from '../../api/types'
import { AccessList } from '../../components/access/AccessList'
import { NextStep, problemText, useProtectionOf } from '../../components/alerts/protection'
import { ClientDays, DayLegend } from '../../components/history/DayStrip'
import { HistoryView } from '../../components/history/HistoryView'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Card } from '../../components/page/Card'
import { Code, Details } from '../../components/page/Details'
import { Page } from '../../components/page/Page'
import { PendingPage } from '../../components/page/PendingPage'
import { OriginMark } from '../../components/sesam/OriginView'
import { isRemote } from '../../components/sesam/origin'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates } from '../../components/status/states'
import { bytes } from '../../text/format'
import { labelTexts } from '../../text/lines'
import { AddMachine } from './AddMachine'
import { ClientFormDrawer } from './ClientForm'
import { BackUpButton, BackupsCard, RestoreButton, TasksCard } from './ClientWork'
import { useClient, useOpenClient, useProtectionUpdates } from './hooks'
import { NewRepository } from './NewRepository'
import { LostNote, MoveCard, RemoteActions, RemoteDetails } from './RemoteClient'
import { RemoveClients } from './RemoveClients'
import { Responsible } from './Responsible'
import './clients.css'

/** Shows all about one client. */
export function ClientPage() {
  const { client: ref } = useParams({ strict: false }) as { client: string }
  const query = useClient(ref)
  const client = query.data
  useProtectionUpdates()
  if (!client) return <PendingPage noun="Client" name={ref} query={query} />

  return (
    <Page
      key={client.id}
      title={client.name}
      note={
        <>
          <Link to="/clients">Clients</Link> / {client.name} <OriginMark row={client} />
        </>
      }
      actions={isRemote(client) ? <RemoteActions client={client} /> : <Actions client={client} />}
    >
      <Cards client={client} />
    </Page>
  )
}

function Actions({ client }: { client: Client }) {
  const cannotWrite = useDisabledReason('data:write')
  const canRun = useRight('backups:run')
  const canRestore = useRight('backups:restore')
  const cannotInstallAgent = useDisabledReason('tokens:write')
  const [open, setOpen] = useState<'edit' | 'agent' | 'remove'>()
  const navigate = useNavigate()
  const openClient = useOpenClient()
  const close = (name = client.name) => {
    setOpen(undefined)
    if (name !== client.name) openClient(name)
  }

  return (
    <>
      {canRun && <BackUpButton client={client} />}
      {canRestore && <RestoreButton client={client} />}
      {canRestore && (
        <Button
          variant="default"
          renderRoot={(props) => <Link to="/find" search={{ client: client.name }} {...props} />}
        >
          Find a file
        </Button>
      )}
      {!client.node && (
        <Action onClick={() => setOpen('agent')} disabledReason={cannotInstallAgent}>
          Install agent…
        </Action>
      )}
      <Action onClick={() => setOpen('edit')} disabledReason={cannotWrite}>
        Edit
      </Action>
      <NewRepository client={client} />
      <Action variant="subtle" color="danger" onClick={() => setOpen('remove')} disabledReason={cannotWrite}>
        Remove…
      </Action>
      <ClientFormDrawer client={open === 'edit' ? client.id : ''} onClose={close} />
      <AddMachine machine={open === 'agent' ? client.name : ''} onClose={close} />
      <RemoveClients
        clients={open === 'remove' ? [client] : []}
        onClose={() => close()}
        onDone={(failed) => (failed.length === 0 ? navigate({ to: '/clients' }) : undefined)}
      />
    </>
  )
}

function Cards({ client }: { client: Client }) {
  const seesBackups = useRight('backups:read')

  return (
    <>
      <Protection client={client} />
      {client.lost && <LostNote client={client} />}
      {client.move && <MoveCard client={client} move={client.move} />}
      <div className="card-columns">
        <div>
          <TasksCard client={client} />
          {seesBackups && <BackupsCard client={client} />}
          {seesBackups && !isRemote(client) && (
            <Card title="History">
              <HistoryView of={{ client: [client.id] }} />
            </Card>
          )}
        </div>
        <div>
          {seesBackups && isRemote(client) && (
            <Card title="Last 30 days">
              <div className="history">
                <ClientDays id={client.id} />
                <DayLegend />
              </div>
            </Card>
          )}
          {isRemote(client) ? <RemoteDetails client={client} /> : <OwnDetails client={client} />}
          <div className="card card-pad">
            <AccessList kind="clients" object={client} right="backups:restore" />
          </div>
        </div>
      </div>
    </>
  )
}

function OwnDetails({ client }: { client: Client }) {
  const used = useProtectionOf(client)?.used

  return (
    <>
      <Card title="Details">
        <Details rows={facts(client, used)} />
      </Card>
      <Card title="Assigned nodes">
        <Responsible client={client} />
      </Card>
    </>
  )
}

/** Says whether the client is protected, and if not, why and what to do. */
function Protection({ client }: { client: Client }) {
  const row = useProtectionOf(client)
  if (!row) return null

  const backedUpAt = row.tasks.length > 0 ? row.backed_up_at : row.newest_backup_at
  return (
    <div className="card client-protection">
      <StateBadge look={lookOf(protectionStates, row.status)} />
      <span>
        {problemText(row)}
        {backedUpAt && (
          <span className="cell-muted">
            {' '}
            Last good backup <Ago at={backedUpAt} />
            {isRemote(client) && !row.reason && ', as the server reports it'}.
          </span>
        )}
        {row.failure?.backup && (
          <>
            {' '}
            <Link to="/backups/$id" params={{ id: row.failure.backup }}>
              Show the failed backup
            </Link>
          </>
        )}
        {row.missing
          ?.filter(({ reason }) => !row.reason.includes(reason))
          .map(({ reason }) => (
            <span key={reason} className="client-gap">
              {reason}
            </span>
          ))}
      </span>
      <NextStep row={row} />
    </div>
  )
}

function placementText(place: Client['placement']['managers']): string {
  const labels = labelTexts(place)
  return [...place.sites.map((site) => `at ${site}`), ...labels].join(', ') || 'any'
}

function facts(client: Client, used: number | undefined): [string, ReactNode][] {
  const { placement } = client
  const rows: [string, ReactNode][] = [
    ['Address', client.address ? <Code key="address">{client.address}</Code> : '–'],
    [
      'Repository',
      <Link key="repository" to="/repositories" search={{ repository: client.repository }} className="plain-link">
        {client.repository}
      </Link>,
    ],
    ['Used', bytes(used)],
    ['Copies', String(client.copies)],
    ['Parallel backups', client.parallel > 0 ? `up to ${client.parallel}` : 'no limit'],
    client.node
      ? [
          'Own agent',
          <Link key="node" to="/nodes" search={{ node: client.node }} className="plain-link">
            {client.node}
          </Link>,
        ]
      : ['Backup managers', placementText(placement.managers)],
    ['Storages', placementText(placement.storages)],
  ]
  if (client.former_repositories) rows.splice(2, 0, ['Earlier backups in', client.former_repositories.join(', ')])
  if ((client.stripes ?? 1) > 1)
    rows.push(['Stripes', [client.stripes, client.stripes_note].filter(Boolean).join('. ')])
  if (placement.spread) rows.push(['Copies spread by', placement.spread.replace(/^label:/, 'the label ')])
  const labels = labelTexts(client)
  if (labels.length > 0) rows.push(['Labels', labels.join(', ')])
  rows.push(['Client ID', <Code key="id">{client.id}</Code>])
  return rows
}
