import { useLocation } from '@tanstack/react-router'
import { hasRight } from '../api/rights'
import { pages } from './pages'

/** Whether a user with these rights can use a page. */
export function canOpen(page: string, rights: string[]): boolean {
  const right = pages.find(({ to }) => to === page)?.right
  return right === undefined || hasRight(rights, right)
}

/** Returns the first part of the current path, such as /backups. The objects of a server belong to /servers. */
export function usePagePath(): string {
  return useLocation({
    select: ({ pathname }) => (pathname.startsWith('/nodes/') ? '/servers' : `/${pathname.split('/')[1]}`),
  })
}

/** Returns the pages that share an entry of the navigation with a page, and that a user can open. */
export function tabsOf(page: string, rights: string[]) {
  const entry = pages.find(({ to }) => to === page)?.within ?? page
  return pages.filter(({ to, within }) => (within ?? to) === entry && canOpen(to, rights))
}

/**
 * Returns the page that a user begins with. Users who may only restore begin with the search
 * for a file, and all others with the first page of this list that they can use.
 */
export function startPage(rights: string[]): string {
  // Everyone may change their own password.
  const changes = rights.filter((right) => !right.endsWith(':read') && right !== 'self')
  if (changes.length > 0 && changes.every((right) => right === 'backups:restore')) return '/find'
  return (
    ['/', '/backups', '/clients', '/nodes', '/users', '/groups', '/audit'].find((page) => canOpen(page, rights)) ??
    '/settings'
  )
}
