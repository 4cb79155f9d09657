import type { QueryClient } from '@tanstack/react-query'
import { redirect } from '@tanstack/react-router'
import { asProblem } from '../api/problem'
import { meQuery } from '../api/session'
import type { Me } from '../api/types'

/** Context available to every route. */
export interface Context {
  queries: QueryClient
}

/** Returns the user, or sends the browser to the login. */
export async function requireLogin({
  context,
  location,
}: {
  context: Context
  location: { href: string }
}): Promise<Me> {
  try {
    return await context.queries.ensureQueryData(meQuery)
  } catch (thrown) {
    if (asProblem(thrown).status !== 401) throw thrown
    const next = location.href === '/' ? undefined : location.href
    throw redirect({ to: '/login', search: next ? { next } : {} })
  }
}
