import { api, unwrap } from '../../api/client'
import type { Group } from '../../api/types'
import { followServers } from '../../components/sesam/follow'

const laggingServers = ({ accounts }: Group) =>
  accounts.filter(({ managed, differs, state }) => managed && differs && state === 'linked').map(({ server }) => server)

/** Reports a change of a group, and whether the servers follow. */
export function reportGroupChange(done: string, saved: Group) {
  const read = () => unwrap(api.GET('/v1/groups/{group}', { params: { path: { group: saved.id } } }))

  void followServers(done, laggingServers(saved), async () => laggingServers(await read()))
}
