import type { Node } from '../../api/types'

/** Names a machine as alerts do. The ID tells a clone from an original with the same name. */
export function machineText({ host, id }: NonNullable<Node['machine']>) {
  return id ? `${host} (${id})` : host
}
