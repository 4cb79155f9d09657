import { Link } from '@tanstack/react-router'
import type { Stats } from '../../api/types'
import { SpaceMeter } from '../../components/status/SpaceMeter'
import { bytes } from '../../text/format'

/** Shows used storage by site. Without sites it would only repeat the storage tile. */
export function CapacityCard({ stats }: { stats: Stats | undefined }) {
  const sites = stats?.storage.sites ?? []
  if (sites.every(({ site }) => site === '')) return null
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Capacity by site</h2>
      </div>
      <ul className="runs">
        {sites.map(({ site, used, capacity, free }) => (
          <li key={site}>
            <span className="run-head">
              <Link to="/nodes" search={site ? { role: 'backup-storage', site } : { role: 'backup-storage' }}>
                {site || 'No site'}
              </Link>
              <span className="run-left">
                {bytes(used)} backups, {bytes(free)} free
              </span>
            </span>
            <SpaceMeter space={{ total: capacity, used, free }} />
          </li>
        ))}
      </ul>
    </section>
  )
}
