import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import type { Server } from '../../api/types'
import { MovesCard } from '../../components/moves/Moves'
import { Card } from '../../components/page/Card'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { PendingPage } from '../../components/page/PendingPage'
import { SimulationNote } from '../../components/sesam/OriginView'
import { capitalise, plural } from '../../text/format'
import { LastSeen, modeText, NodeBadge } from './columns'
import { Entrances } from './Entrances'
import { ImpactOf } from './Impact'
import { NodeEvents } from './NodeEvents'
import { ServerActions } from './ServerActions'
import { ClientsCard, DatastoresCard, LastNightCard, PeopleCard } from './ServerCards'
import { ServerCertificates } from './ServerCertificates'
import { ConnectionCard, UnsupportedFeatures } from './ServerDetails'
import './servers.css'

/** Shows all about one SEP sesam server. */
export function ServerPage() {
  const { name } = useParams({ strict: false }) as { name: string }
  const query = useQuery({
    queryKey: [...keys.one('nodes', name), 'server'],
    queryFn: () => unwrap(api.GET('/v1/servers/{node}', { params: { path: { node: name } } })),
    refetchInterval: 5000, // the event stream does not report figures and sync states
  })
  const seesUsers = useRight('users:read')
  const seesObjects = useRight('data:read')
  const server = query.data
  if (!server?.server) return <PendingPage noun="Server" name={name} query={query} />

  const { figures, server: settings } = server
  return (
    <Page
      key={server.id}
      title={server.name}
      note={
        <>
          <Link to="/servers">Servers</Link> / {server.name}
        </>
      }
      actions={<ServerActions node={server} server={settings} />}
    >
      {query.error && <ErrorPanel problem={asProblem(query.error)} onRetry={() => void query.refetch()} />}
      <State server={server} />
      <MovesCard server={server.name} />
      <div className="card-columns">
        <div>
          {figures && <ClientsCard server={server} figures={figures} />}
          {figures && <LastNightCard server={server} figures={figures} />}
          {figures && <DatastoresCard server={server} figures={figures} />}
          {seesUsers && seesObjects && <PeopleCard server={server} />}
        </div>
        <div>
          <ConnectionCard node={server} server={settings} />
          {seesObjects && (
            <Card title="Responsibility">
              <ImpactOf node={server} />
            </Card>
          )}
          <Card title="Certificates">
            <ServerCertificates node={server} />
          </Card>
          <Entrances server={settings} />
          <UnsupportedFeatures server={settings} />
          <Card title="Recent events">
            <NodeEvents node={server} limit={5} />
          </Card>
        </div>
      </div>
    </Page>
  )
}

function modeEffect({ enabled, mode, cluster_mode }: Server): string {
  if (!enabled) return 'The cluster neither contacts nor proxies it. Its own backups and logins go on.'
  if (mode === 'maintenance') return 'The cluster reads it, but sends no changes until the maintenance ends.'
  if (mode === 'draining') return 'No clients can move to it.'
  if (cluster_mode === 'managed') return 'The cluster controls its users, groups and access lists.'
  return 'The cluster watches it, and leaves its users alone.'
}

function State({ server }: { server: Server }) {
  const fault = server.enabled && (server.reason || server.sync.error || server.figures?.problem)

  return (
    <section className="card card-pad card-stack" aria-label="State">
      <p className="server-state">
        <NodeBadge node={server} /> <b>{modeText(server)}</b> <span>{modeEffect(server)}</span>
        {server.status !== 'online' && server.last_seen && (
          <span className="cell-muted">
            This page shows its last known state. Last seen: <LastSeen node={server} />.
          </span>
        )}
      </p>
      {fault && <p className="drawer-reason">{capitalise(fault)}</p>}
      {server.sync.missed_withdrawals && <MissedWithdrawals node={server.id} count={server.sync.missed_withdrawals} />}
      <SimulationNote server={server.name} />
    </section>
  )
}

function MissedWithdrawals({ node, count }: { node: string; count: number }) {
  const missed = useQuery({
    queryKey: [...keys.one('sync', node), 'missed', count],
    queryFn: () => unwrap(api.GET('/v1/sync/{node}/diff', { params: { path: { node } } })),
    enabled: useRight('users:read'),
    refetchInterval: 10_000,
  }).data?.missed_withdrawals

  return (
    <div className="drawer-reason">
      <b>It has missed {plural(count, 'withdrawal')} of access.</b> The former access may still work there.
      <ul className="server-missed">
        {missed?.map((text) => (
          <li key={text}>{capitalise(text)}</li>
        ))}
      </ul>
    </div>
  )
}
