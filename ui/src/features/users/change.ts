import { api, unwrap } from '../../api/client'
import { allPages } from '../../api/list'
import { type User } from '../../api/types'
import { sendEach } from '../../components/change/sendEach'
import { notifyError, notifySuccess, notifyWarning } from '../../components/page/notify'
import { followServers, watchServers } from '../../components/sesam/follow'
import { plural } from '../../text/format'
import { awaitsServer, notifyUnreached, unendedLines, unendedTitle } from './servers'

const laggingServers = ({ pending = [], waiting = [] }: User) => [...new Set([...pending, ...waiting])]

/** Reports a change of a user's password, groups or servers, and whether the servers follow. */
export function reportUserChange(done: string, saved: User) {
  const read = () => unwrap(api.GET('/v1/users/{user}', { params: { path: { user: saved.id } } }))

  void followServers(done, laggingServers(saved), async () => laggingServers(await read()))
  notifyUnreached([saved])
}

/** Enables or disables users. Returns the ids that failed. */
export function enableUsers(users: User[], enabled: boolean): Promise<string[]> {
  const changed: User[] = []
  const change = async (user: string) =>
    changed.push(await unwrap(api.PATCH('/v1/users/{user}', { params: { path: { user } }, body: { enabled } })))
  const doneText = (n: number) => `${plural(n, 'user')} ${enabled ? 'enabled' : `disabled${inTheGrid(changed)}`}.`

  return sendEach(users, doneText, change).finally(
    () => void (enabled ? notifyUnreached(changed) : followAccounts(changed)),
  )
}

/** Removes users. Returns the ids that failed. */
export function removeUsers(users: User[]): Promise<string[]> {
  const removed: User[] = []
  const remove = async (user: string) => {
    const params = { path: { user } }
    const before = await unwrap(api.GET('/v1/users/{user}', { params }))
    await unwrap(api.DELETE('/v1/users/{user}', { params }))
    removed.push(before)
  }
  const doneText = (n: number) => `${plural(n, 'user')} removed${inTheGrid(removed)}.`

  return sendEach(users, doneText, remove).finally(() => void followAccounts(removed, unendedLines(removed)))
}

const hasAccounts = (user: User) => user.accounts?.length > 0

function inTheGrid(users: User[]): string {
  return users.some(hasAccounts) ? ' in the grid' : ''
}

/** Waits for the servers, and then names each account that may still work. */
async function followAccounts(users: User[], knownLines: string[] = []) {
  let open = users.filter(hasAccounts)
  if (open.length === 0) return

  const settled: User[] = []
  try {
    await watchServers(async () => {
      const present = (await Promise.all(open.map(presentRows))).flat()
      settled.push(...present.filter((user) => !awaitsServer(user)))
      open = present.filter(awaitsServer)
      return open.length === 0
    })
  } catch (thrown) {
    return notifyError('It is unknown whether the accounts on the servers have ended', thrown)
  }

  const lines = [...new Set([...knownLines, ...unendedLines([...settled, ...open])])]
  if (lines.length === 0) notifySuccess('The accounts on the SEP sesam servers have ended.')
  notifyWarning(unendedTitle, lines)
}

/** A removed user is listed by name while a server has the account. */
async function presentRows({ name }: User): Promise<User[]> {
  const found = await allPages((page) => unwrap(api.GET('/v1/users', { params: { query: { ...page, q: name } } })))
  return found.filter((user) => user.name === name)
}
