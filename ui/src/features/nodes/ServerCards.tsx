import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Server, ServerFigures } from '../../api/types'
import { problemText } from '../../components/alerts/protection'
import { ClientDays, DayLegend, RecentDays } from '../../components/history/DayStrip'
import { Ago } from '../../components/page/Ago'
import { Card } from '../../components/page/Card'
import { Rows } from '../../components/page/Rows'
import { DatastoreBadge, DatastoreMeter } from '../../components/sesam/Datastore'
import { ProtectionCounts } from '../../components/status/ProtectionCounts'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates, switchStates } from '../../components/status/states'
import { count, plural } from '../../text/format'
import { LastNight, ServerSync } from './serverColumns'

interface Props {
  server: Server
  figures: ServerFigures
}

const shownRows = 8

/** The clients of a server that are protected worst. */
export function ClientsCard({ server, figures }: Props) {
  const query = { origin: [server.id], limit: shownRows }
  const clients = useQuery({
    queryKey: keys.top('protection', { ...query, counts: figures.by_status }), // keeps rows and counts in step
    queryFn: () => unwrap(api.GET('/v1/protection', { params: { query } })),
    placeholderData: keepPreviousData,
    refetchInterval: 30_000,
  })

  return (
    <Card
      title="Clients"
      action={
        <Link to="/clients" search={{ origin: server.name, sort: 'status' }}>
          Show all clients
        </Link>
      }
    >
      <div className="card-stack">
        <ProtectionCounts counts={figures.by_status} origin={server.name} />
        <div>
          <Rows list={clients} empty="No clients are known.">
            {(row) => (
              <>
                <Link to="/clients/$client" params={{ client: row.id }} className="plain-link">
                  {row.client}
                </Link>
                <StateBadge look={lookOf(protectionStates, row.status)} />
                <span>
                  <ClientDays id={row.id} />
                </span>
                {problemText(row) && row.reason !== figures.problem && <p className="cell-muted">{problemText(row)}</p>}
              </>
            )}
          </Rows>
        </div>
      </div>
    </Card>
  )
}

/** The results of the last 24 hours, and the worst result of each day before. */
export function LastNightCard({ server, figures }: Props) {
  const origin = server.name
  const { succeeded, warning, failed } = figures.last_24h
  const others = figures.tasks - succeeded - warning - failed

  return (
    <Card
      title="Last night"
      action={
        <Link to="/backups" search={{ origin, status: failed > 0 ? 'failed' : undefined }}>
          {failed > 0 ? 'Show failed backups' : 'Show backups'}
        </Link>
      }
    >
      <div className="card-stack">
        <p className="server-figure">
          <LastNight server={server} />
          {others > 0 && others < figures.tasks && `, ${count(others)} not run or not completed`}
        </p>
        <p className="cell-muted">
          The last run within 24 hours of each of its{' '}
          <Link to="/tasks" search={{ origin }} className="plain-link">
            {plural(figures.tasks, 'task')}
          </Link>
          {figures.results_at && (
            <>
              , read <Ago at={figures.results_at} />
            </>
          )}
          . The last 30 days:
        </p>
        <RecentDays of={{ origin: [server.id] }} />
        <DayLegend />
      </div>
    </Card>
  )
}

export function DatastoresCard({ server, figures }: Props) {
  const stale = server.status !== 'online' || Boolean(server.server?.lacks.datastores)

  return (
    <Card title="Datastores">
      {figures.datastores.length === 0 && <p className="cell-muted">No datastores are known.</p>}
      <ul className="rows card-rows">
        {figures.datastores.map(({ id, name, space }) => (
          <li key={id}>
            <Link to="/repositories" search={{ origin: server.name, repository: id }} className="plain-link">
              {name}
            </Link>
            <DatastoreBadge space={space} stale={stale} />
            <DatastoreMeter space={space} withSize />
          </li>
        ))}
      </ul>
    </Card>
  )
}

/** The accounts as the server has them, which may differ from their namesakes in the list of users. */
export function PeopleCard({ server }: { server: Server }) {
  const { id: node, name, sync } = server
  const query = { kind: ['user'], limit: shownRows }
  const accounts = useQuery({
    queryKey: keys.top('objects', { node, ...query }),
    queryFn: () => unwrap(api.GET('/v1/nodes/{node}/objects', { params: { path: { node }, query } })),
    refetchInterval: 10_000,
  })
  const lack = server.server?.lacks.users

  return (
    <Card
      title="People"
      action={
        <Link to="/nodes/$name/objects" params={{ name }} search={{}}>
          Show all accounts
        </Link>
      }
    >
      <div className="card-stack">
        {lack && <p className="drawer-reason">Its users are neither read nor synchronised: {lack}</p>}
        {sync.cluster_mode === 'managed' && (
          <p className="server-state">
            Sync: <ServerSync server={server} />{' '}
            <Link to="/sync" search={{ server: name }}>
              {sync.drift > 0 ? plural(sync.drift, 'difference') : 'Details'}
            </Link>
          </p>
        )}
        <div>
          <Rows list={accounts} empty="No accounts are known.">
            {(account) => (
              <>
                <span>{account.name}</span>
                <StateBadge look={account.enabled ? switchStates.enabled : switchStates.disabled} />
                <span className="cell-muted">{account.groups.join(', ') || 'no groups'}</span>
              </>
            )}
          </Rows>
        </div>
      </div>
    </Card>
  )
}
