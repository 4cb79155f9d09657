import { Link } from '@tanstack/react-router'
import { asProblem } from '../../api/problem'
import { useMissingMachines } from '../../components/alerts/enrolment'
import { useProtection } from '../../components/alerts/protection'
import { ClientDays } from '../../components/history/DayStrip'
import { IconCheck } from '../../components/icons'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { OriginMark } from '../../components/sesam/OriginView'
import { clusterOrigin, refOf } from '../../components/sesam/origin'
import { countProblems, ProtectionCounts } from '../../components/status/ProtectionCounts'
import { isFine } from '../../components/status/states'
import { plural } from '../../text/format'
import { headline } from './headline'

/** Says whether all data is safe, and counts the clients by their protection. */
export function ProtectionCard() {
  const { data, error, refetch } = useProtection()
  const counts = data?.by_status ?? {}
  const safe = counts.protected ?? 0
  const failed = data?.protected_with_failure ?? 0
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
          {data.clients > 0 && safe === data.clients && missing + failed === 0 && (
            <IconCheck size={22} aria-hidden="true" />
          )}
          {headline(data.clients, countProblems(counts), safe, failed)}
        </p>
      )}
      {data && data.clients > 0 && <ProtectionCounts counts={counts} />}
      {missing > 0 && (
        <Link to="/alerts" search={{ kind: 'client_not_joined' }}>
          {plural(missing, 'enrolled machine')} {missing === 1 ? 'has' : 'have'} not joined in time
        </Link>
      )}
      {data?.items
        .filter(({ status }) => !isFine(status))
        .slice(0, 3)
        .map(({ id, client, origin = clusterOrigin }) => (
          <div key={id}>
            <Link to="/clients/$client" params={{ client: refOf({ id, name: client }) }} className="plain-link">
              {client}
            </Link>{' '}
            <OriginMark row={{ id, origin }} />
            <ClientDays id={id} />
          </div>
        ))}
    </section>
  )
}
