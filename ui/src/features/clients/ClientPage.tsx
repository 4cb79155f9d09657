import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason, useRight } from '../../api/session'
import type { Client } from '../../api/types'
import { AccessList } from '../../components/access/AccessList'
import { NextStep, problemText, useProtectionOf } from '../../components/alerts/protection'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { HistoryView } from '../../components/history/HistoryView'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Code, Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { newObject } from '../../components/page/search'
import { OriginNote, originFacts } from '../../components/sesam/OriginView'
import { isRemote, refOf } from '../../components/sesam/origin'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates } from '../../components/status/states'
import { labelTexts } from '../../text/lines'
import { NewRepository } from './NewRepository'
import { Responsible } from './Responsible'

interface Props {
  /** Name or id; "" when the drawer is closed. */
  client: string
  onClose: () => void
  onEdit: (client: Client) => void
  /** Installs an agent on the machine of the client. */
  onInstallAgent: (client: Client) => void
  onRemove: (client: Client) => void
}

/** Returns a client by name or id. */
export function useClient(client: string) {
  return useQuery({
    queryKey: keys.one('clients', client),
    queryFn: () => unwrap(api.GET('/v1/clients/{client}', { params: { path: { client } } })),
    enabled: client !== '' && client !== newObject,
  })
}

/** Drawer with the details of one client. */
export function ClientDrawer({ client, onClose, ...handlers }: Props) {
  const query = useClient(client)
  return (
    <DetailsDrawer name={client} query={query} size={540} onClose={onClose} title={(data) => data?.name ?? client}>
      {(data) =>
        isRemote(data) ? <RemoteDetails client={data} /> : <Body key={data.id} client={data} {...handlers} />
      }
    </DetailsDrawer>
  )
}

function Body({ client, onEdit, onInstallAgent, onRemove }: { client: Client } & Omit<Props, 'client' | 'onClose'>) {
  const cannotWrite = useDisabledReason('data:write')
  const cannotInstallAgent = useDisabledReason('tokens:write')
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action onClick={() => onEdit(client)} disabledReason={cannotWrite}>
          Edit
        </Action>
        {!client.node && (
          <Action onClick={() => onInstallAgent(client)} disabledReason={cannotInstallAgent}>
            Install agent…
          </Action>
        )}
        <NewRepository client={client} />
        <Action variant="subtle" color="danger" onClick={() => onRemove(client)} disabledReason={cannotWrite}>
          Remove…
        </Action>
        <Link to="/find" search={{ client: client.name }} className="drawer-link">
          Find a file
        </Link>
        <Link to="/backups" search={{ client: client.name }} className="drawer-link">
          Backups
        </Link>
      </div>
      <Protection client={client.name} />
      <Details rows={facts(client)} />
      <h2>History</h2>
      <HistoryView of={{ client: [client.id] }} />
      <h2>Assigned nodes</h2>
      <Responsible client={client} />
      <h2>Tasks</h2>
      <Tasks of={{ client: [client.id] }} name={client.name} />
      <AccessList kind="clients" object={client} right="backups:restore" />
    </div>
  )
}

/** Says whether the client is protected, and if not, why and what to do. */
function Protection({ client }: { client: string }) {
  const row = useProtectionOf(client)
  if (!row) return null
  return (
    <div className="client-protection">
      <StateBadge look={lookOf(protectionStates, row.status)} />
      <span>
        {problemText(row)}
        {row.newest_backup_at && (
          <span className="cell-muted">
            {' '}
            Last good backup <Ago at={row.newest_backup_at} />.
          </span>
        )}
        {row.failure && (
          <>
            {' '}
            <Link to="/backups/$id" params={{ id: row.failure.backup }}>
              Show the failed backup
            </Link>
          </>
        )}
        {row.missing
          ?.filter(({ reason }) => reason !== row.reason)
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

/** Read-only details of a client on a SEP sesam server. */
function RemoteDetails({ client }: { client: Client }) {
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Link to="/backups" search={{ client: client.name, origin: client.origin }} className="drawer-link">
          Backups
        </Link>
      </div>
      <OriginNote row={client} />
      <Details rows={originFacts(client)} />
      <h2>Tasks</h2>
      <Tasks of={{ client: [client.name], origin: [client.origin] }} />
    </div>
  )
}

function placementText(place: Client['placement']['managers']): string {
  const labels = labelTexts(place)
  return [...place.sites.map((site) => `at ${site}`), ...labels].join(', ') || 'any'
}

function facts(client: Client): [string, ReactNode][] {
  const { placement } = client
  const rows: [string, ReactNode][] = [
    ['Address', client.address ? <Code key="address">{client.address}</Code> : '–'],
    [
      'Repository',
      <Link key="repository" to="/repositories" search={{ repository: client.repository }} className="plain-link">
        {client.repository}
      </Link>,
    ],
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
  if (placement.spread) rows.push(['Copies spread by', placement.spread.replace(/^label:/, 'the label ')])
  const labels = labelTexts(client)
  if (labels.length > 0) rows.push(['Labels', labels.join(', ')])
  rows.push(['Client ID', <Code key="id">{client.id}</Code>])
  return rows
}

/** Lists the tasks of a client. The name is set if it can get new ones. */
function Tasks({ of, name }: { of: { client: string[]; origin?: string[] }; name?: string }) {
  const canWrite = useRight('data:write')
  const query = { ...of, sort: 'name', limit: 50 }
  const { data, error, refetch } = useQuery({
    queryKey: keys.top('tasks', query),
    queryFn: () => unwrap(api.GET('/v1/tasks', { params: { query } })),
  })
  if (error) return <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />
  if (!data) return <p className="cell-muted">Loading…</p>
  if (data.total === 0) {
    return (
      <p className="cell-muted">
        No tasks. This client is not backed up.{' '}
        {name && canWrite && (
          <Link to="/tasks" search={{ edit: newObject, of: name }}>
            Create task
          </Link>
        )}
      </p>
    )
  }
  return (
    <p className="links">
      {data.items.map((task) => (
        <Link
          key={task.id}
          to="/tasks"
          search={{ task: refOf(task) }}
          className={task.enabled ? 'plain-link' : 'plain-link cell-muted'}
        >
          {task.name}
        </Link>
      ))}
      {data.total > data.items.length && <span className="cell-muted">and {data.total - data.items.length} more</span>}
    </p>
  )
}
