import type { Account, Schemas, User } from '../../api/types'
import { equal } from '../../components/form/merge'
import { notifyWarning } from '../../components/page/notify'
import { isRemote } from '../../components/sesam/origin'
import { mergeServers } from '../../components/sesam/ServerNames'

/** The settings of a user's account on one server. */
export interface AccountDraft {
  server: string
  /** The account has the user's groups. */
  follow: boolean
  groups: string[]
  enabled: boolean
}

/** The servers of a user in a form. With all_servers, accounts has only the exceptions. */
export interface ServersDraft {
  all_servers: boolean
  accounts: AccountDraft[]
}

/** Returns the settings for a server. By default, the account follows the user. */
export function accountOn({ accounts }: ServersDraft, server: string): AccountDraft {
  return accounts.find((one) => one.server === server) ?? { server, follow: true, groups: [], enabled: true }
}

export function serversDraft({ servers }: Pick<User, 'servers'>): ServersDraft {
  return {
    all_servers: servers.some(({ server }) => server === '*'),
    accounts: servers
      .filter(({ server }) => server !== '*')
      .map(({ server, groups, enabled = true }) => ({ server, follow: !groups, groups: groups ?? [], enabled })),
  }
}

/** Returns the servers for a request. It has only changed settings, because each one overrules the server. */
export function serversBody(before: ServersDraft, after: ServersDraft): Schemas['UserServer'][] {
  const named = after.all_servers ? [...after.accounts, ...before.accounts] : after.accounts
  const groupsOf = ({ follow, groups }: AccountDraft) => (follow ? { follow } : { groups: groups.toSorted() })
  const changes = [...new Set(named.map(({ server }) => server))].map((server) => {
    const [was, now] = [accountOn(before, server), accountOn(after, server)]
    return {
      server,
      ...(!equal(groupsOf(was), groupsOf(now)) && groupsOf(now)),
      ...(was.enabled !== now.enabled && { enabled: now.enabled }),
    }
  })

  return after.all_servers ? [{ server: '*' }, ...changes] : changes
}

/** Describes the settings of accounts: "sesam-1 (RESTORE), sesam-2 (disabled)". */
export function accountsText(accounts: AccountDraft[]): string {
  const describe = ({ server, follow, groups, enabled }: AccountDraft) => {
    const own = [!follow && (groups.join(', ') || 'no groups'), !enabled && 'disabled'].filter(Boolean)
    return own.length > 0 ? `${server} (${own.join('; ')})` : server
  }
  return accounts.map(describe).join(', ')
}

function linesAbout(users: User[], reasonOf: (account: Account, user: User) => string | false | undefined): string[] {
  const accounts = users.flatMap((user) => user.accounts?.map((a) => ({ ...a, why: reasonOf(a, user) })) ?? [])
  return mergeServers(
    accounts.filter(({ why }) => why),
    (a) => [a.name, a.why],
  ).map((a) => `${a.name} on ${a.servers.join(', ')}: ${a.why}`)
}

export const unendedTitle = 'These accounts may still work'

/** Whether a server has yet to disable an account, or to confirm that it is disabled. */
function isAwaited({ server, state, enabled, differs }: Account, user: User): boolean {
  const hasEnded = !user.enabled || isRemote(user)
  return hasEnded && state !== 'local' && Boolean(user.pending?.includes(server)) && (enabled || !differs)
}

/** Whether one of a user's accounts may end in a moment. */
export function awaitsServer(user: User): boolean {
  return user.accounts.some((account) => !account.unended && isAwaited(account, user))
}

/** Names the accounts that disabling or removing the users doesn't end. */
export function unendedLines(users: User[]): string[] {
  return linesAbout(
    users,
    (account, user) => account.unended ?? (isAwaited(account, user) && 'the server has not confirmed the change'),
  )
}

/** Warns about the servers that a change of users doesn't reach. */
export function notifyUnreached(users: User[]) {
  const lines = linesAbout(
    users,
    ({ state, managed, blocks, reason }) => managed && (state === 'unknown' || blocks) && reason,
  )
  notifyWarning('The change doesn’t reach all servers', lines)
}
