import { type InfiniteData, useQuery, useQueryClient } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Group, Page, User } from '../../api/types'
import { notifyWarning, runForEach } from '../../components/page/notify'
import { clusterOrigin } from '../../components/sesam/origin'
import { plural } from '../../text/format'
import { notifyUnreached, unendedLines, unendedTitle } from './servers'

const query = { sort: 'name', limit: 200, origin: [clusterOrigin] }
const noGroups: Group[] = []

/** Returns the groups that users can belong to. */
export function useGroups(): Group[] {
  const groups = useQuery({
    queryKey: keys.top('groups', query),
    queryFn: () => unwrap(api.GET('/v1/groups', { params: { query } })),
    staleTime: 60_000,
  })
  return groups.data?.items ?? noGroups
}

/**
 * Enables or disables users. The change is shown immediately and undone if the
 * server rejects it. Returns the ids that failed.
 */
export function useSetEnabled() {
  const client = useQueryClient()
  return async (users: User[], enabled: boolean): Promise<string[]> => {
    const ids = users.filter((user) => user.enabled !== enabled).map((user) => user.id)
    const show = (on: boolean, which: string[]) => {
      const change = (user: User) => (which.includes(user.id) ? { ...user, enabled: on } : user)
      client.setQueriesData<InfiniteData<Page<User>>>(
        { queryKey: ['users', 'list'] },
        (data) => data && { ...data, pages: data.pages.map((page) => ({ ...page, items: page.items.map(change) })) },
      )
      client.setQueriesData<User>({ queryKey: ['users', 'one'] }, (user) => user && change(user))
    }
    show(enabled, ids)
    const verb = enabled ? 'enabled' : 'disabled'
    const changed: User[] = []
    const failed = await runForEach(
      ids,
      (n) => `${plural(n, 'user')} ${verb}.`,
      async (user) =>
        changed.push(await unwrap(api.PATCH('/v1/users/{user}', { params: { path: { user } }, body: { enabled } }))),
    )
    if (enabled) notifyUnreached(changed)
    else notifyWarning(unendedTitle, unendedLines(changed))

    show(!enabled, failed)
    void client.invalidateQueries({ queryKey: keys.all('users') })
    return failed
  }
}
