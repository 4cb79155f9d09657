import { Link } from '@tanstack/react-router'
import type { ComponentProps } from 'react'
import type { Target } from './alerts'

const pages = {
  alerts: '/alerts',
  users: '/users',
  groups: '/groups',
  nodes: '/nodes',
  backups: '/backups',
  tasks: '/tasks',
  clients: '/clients',
  repositories: '/repositories',
  buckets: '/buckets',
  approvals: '/approvals',
  sync: '/sync',
  providers: '/providers',
  cluster: '/cluster',
  settings: '/settings',
  notifications: '/notifications',
} as const

/** Links to the page that shows the cause of an alert. */
export function TargetLink({
  to,
  ...rest
}: { to: Target } & Pick<ComponentProps<'a'>, 'className' | 'style' | 'children'>) {
  if (to.page === 'backup') return <Link to="/backups/$id" params={{ id: to.id ?? '' }} {...rest} />
  if (to.page === 'client') return <Link to="/clients/$client" params={{ client: to.id ?? '' }} {...rest} />
  return <Link to={pages[to.page]} search={to.search ?? {}} hash={to.hash} {...rest} />
}
