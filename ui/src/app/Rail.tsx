import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../api/client'
import { keys } from '../api/queries'
import { useAlerts, useMe, useRight, useStats } from '../api/session'
import type { Stats } from '../api/types'
import { shortCount } from '../text/format'
import { tabsOf, usePagePath } from './access'
import { Logo } from './Logo'
import { pages } from './pages'
import { RailFoot } from './RailFoot'

const sectionTitles = [...new Set(pages.flatMap(({ section }) => section ?? []))]

/** The navigation, with the manager that serves the page at the foot. */
export function Rail({ onGo }: { onGo?: () => void }) {
  const stats = useStats().data
  const { rights } = useMe()
  const current = tabsOf(usePagePath(), rights)[0]?.to
  const unused = useUnusedPages().filter((page) => page !== current)
  const visibleSections = sectionTitles.map((title) => ({
    title,
    entries: pages
      .filter(({ section, to }) => section === title && !unused.includes(to))
      .flatMap(({ to }) => tabsOf(to, rights).slice(0, 1)),
  }))
  const renderCount = (count?: (stats: Stats) => number) => {
    const n = stats && count?.(stats)
    return n !== undefined && <span className="rail-count">{shortCount(n)}</span>
  }
  return (
    <div className="rail">
      <Link to="/" className="brand" onClick={onGo}>
        <Logo />
        Backup Cluster Manager
      </Link>
      {visibleSections
        .filter(({ entries }) => entries.length > 0)
        .map((section) => (
          <nav key={section.title} aria-label={section.title}>
            <p className="rail-title">{section.title}</p>
            <ul>
              {section.entries.map(({ to, title, icon: Icon, count }) => (
                <li key={title}>
                  <Link
                    to={to}
                    className={to === current ? 'rail-link is-current' : 'rail-link'}
                    activeOptions={{ exact: to === '/', includeSearch: false }}
                    onClick={onGo}
                  >
                    <Icon size={17} stroke={1.7} aria-hidden="true" />
                    {title}
                    {to === '/alerts' && <AlertCount />}
                    {renderCount(count)}
                  </Link>
                </li>
              ))}
            </ul>
          </nav>
        ))}
      <RailFoot onGo={onGo} />
    </div>
  )
}

/** Returns the pages that have nothing to show in this grid. The search still finds them. */
function useUnusedPages(): string[] {
  const servers = useStats().data?.nodes.by_role['sesam-server']
  const query = { limit: 1 }
  const approvals = useQuery({
    queryKey: keys.top('approvals', query),
    queryFn: () => unwrap(api.GET('/v1/approvals', { params: { query } })),
    enabled: useRight('data:read'),
    refetchInterval: ({ state }) => (state.data?.total ? false : 60_000),
  }).data?.total
  const hasStats = useRight('cluster:read')

  return [...(hasStats && !servers ? ['/servers'] : []), ...(approvals ? [] : ['/approvals'])]
}

/** Number of causes that are not silenced, in the colour of the most severe alert. */
function AlertCount() {
  const items = (useAlerts().data?.items ?? []).filter((alert) => alert.severity !== 'notice' && !alert.silence)
  if (items.length === 0) return null
  const worst = items.some((alert) => alert.severity === 'critical') ? 'red' : 'amber'
  return (
    <span className={`rail-alerts tone-${worst}`}>{shortCount(items.filter((alert) => !alert.caused_by).length)}</span>
  )
}
