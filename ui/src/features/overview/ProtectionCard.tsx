import { Link } from '@tanstack/react-router'
import { asProblem } from '../../api/problem'
import { useMissingMachines } from '../../components/alerts/enrolment'
import { useProtection, useServerClientsText } from '../../components/alerts/protection'
import { ClientDays } from '../../components/history/DayStrip'
import { IconCheck } from '../../components/icons'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { StateMark } from '../../components/status/StateBadge'
import { isFine, protectionStates } from '../../components/status/states'
import { count, plural } from '../../text/format'
import { headline } from './headline'

/** Says whether all data is safe, and counts the clients by their protection. */
export function ProtectionCard() {
  const { data, error, refetch } = useProtection()
  const serverClients = useServerClientsText()
  const counts = data?.by_status ?? {}
  const problemCount = Object.entries(counts).reduce((sum, [status, n]) => sum + (isFine(status) ? 0 : n), 0)
  const safe = counts.protected ?? 0
  const missing = useMissingMachines().length
  return (
    <section className="card card-pad protection">
      <div className="card-head">
        <h2>Protection</h2>
        {data && data.clients > 0 && (
          <Link to="/clients" search={{ sort: 'status' }}>
            Show all clients
          </Link>
        )}
      </div>
      {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
      {data && (
        <p className="protection-figure">
          {data.clients > 0 && safe === data.clients && missing === 0 && <IconCheck size={22} aria-hidden="true" />}
          {headline(data.clients, problemCount, safe)}
        </p>
      )}
      {data && data.clients > 0 && (
        <ul className="protection-counts" aria-label="Clients by protection">
          {Object.entries(protectionStates)
            .filter(([status]) => (counts[status] ?? 0) > 0)
            .map(([status, look]) => (
              <li key={status}>
                <Link to="/clients" search={{ status }}>
                  <StateMark look={look} /> {count(counts[status]!)} {look.word.toLowerCase()}
                </Link>
              </li>
            ))}
        </ul>
      )}
      {missing > 0 && (
        <Link to="/alerts" search={{ kind: 'client_not_joined' }}>
          {plural(missing, 'enrolled machine')} {missing === 1 ? 'has' : 'have'} not joined in time
        </Link>
      )}
      {data?.items
        .filter(({ status }) => !isFine(status))
        .slice(0, 3)
        .map(({ id, client }) => (
          <div key={id}>
            <Link to="/clients/$client" params={{ client }} className="plain-link">
              {client}
            </Link>
            <ClientDays id={id} />
          </div>
        ))}
      {serverClients && <p className="cell-muted">{serverClients}</p>}
    </section>
  )
}
