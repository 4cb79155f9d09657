import type { SesamServer } from '../../api/types'
import { Card } from '../../components/page/Card'
import { Code } from '../../components/page/Details'
import { connectionText } from './entrances'
import './servers.css'

/** Lists the addresses at which a server's own clients can reach it through the cluster. */
export function Entrances({ server }: { server: SesamServer }) {
  if (server.ways.length === 0) return null
  return (
    <Card title="Addresses for its clients">
      {server.login_check_pending && (
        <p className="cell-muted">
          These work only if the server demands a login. It has not answered all managers yet.
        </p>
      )}
      <dl className="details ways">
        {server.ways.map((way) => (
          <div key={`${way.way} ${way.listen}`}>
            <dt>{connectionText(way, server.entrances)}</dt>
            <dd>
              {way.at.map((address) => (
                <Code key={address}>{address}</Code>
              ))}
              {way.way === 'sni' && way.at.length > 0 && (
                <span className="cell-muted">This name must resolve to the managers.</span>
              )}
              {Object.entries(way.closed).map(([manager, why]) => (
                <span key={manager} className="cell-muted">
                  Not available on {manager}: {why}
                </span>
              ))}
            </dd>
          </div>
        ))}
      </dl>
    </Card>
  )
}
