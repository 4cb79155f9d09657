import { Link } from '@tanstack/react-router'
import { useMe } from '../api/session'
import { tabsOf, usePagePath } from './access'

/** Links to the pages that share an entry of the navigation with the current one. */
export function PageTabs() {
  const tabs = tabsOf(usePagePath(), useMe().rights)
  if (tabs.length < 2) return null

  return (
    <nav className="page-tabs" aria-label="Related pages">
      {tabs.map(({ to, title }) => (
        <Link key={to} to={to} activeOptions={{ includeSearch: false }}>
          {title}
        </Link>
      ))}
    </nav>
  )
}
