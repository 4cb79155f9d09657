/** The areas of rights, with the actions in each. */
export const areas = [
  { area: 'nodes', verbs: ['read', 'write'], description: 'Nodes and SEP sesam servers' },
  { area: 'users', verbs: ['read', 'write'], description: 'Users and the sync of servers' },
  { area: 'groups', verbs: ['read', 'write'], description: 'Groups and access lists' },
  { area: 'tokens', verbs: ['read', 'write'], description: 'Join tokens and API tokens' },
  { area: 'certificates', verbs: ['read', 'write'], description: 'Certificates of nodes and servers' },
  { area: 'data', verbs: ['read', 'write'], description: 'Clients, tasks, schedules, repositories' },
  { area: 'backups', verbs: ['read', 'run', 'restore', 'delete'], description: 'Backups, restores and checks' },
  { area: 'cluster', verbs: ['read', 'write'], description: 'Managers and settings' },
  { area: 'events', verbs: ['read'], description: 'The audit trail' },
] as const

/** All actions, in the order of the table's columns. */
export const verbs = ['read', 'write', 'run', 'restore', 'delete'] as const

/** All rights by their API names. */
export const allRights = areas.flatMap(({ area, verbs }) => verbs.map((verb) => `${area}:${verb}`))

/** Whether a right exists. */
export function exists(area: string, verb: string): boolean {
  return areas.some((known) => known.area === area && (known.verbs as readonly string[]).includes(verb))
}

/** Whether the list grants an action in an area. The entry "*" grants all rights. */
export function hasRight(rights: string[], area: string, verb: string): boolean {
  return rights.includes('*') || rights.includes(`${area}:${verb}`)
}

/**
 * Returns the rights after one was added or removed. All other actions require
 * read, so adding one adds read, and removing read removes the others.
 */
export function toggleRight(rights: string[], area: string, verb: string, on: boolean): string[] {
  const set = new Set(rights)
  if (on) {
    set.add(`${area}:${verb}`)
    set.add(`${area}:read`)
  } else {
    set.delete(`${area}:${verb}`)
    if (verb === 'read') for (const other of rights) if (other.startsWith(`${area}:`)) set.delete(other)
  }
  return [...set]
}

/** Summarises rights by area: "users write, events read". */
export function rightsText(rights: string[]): string {
  if (rights.includes('*')) return 'all'
  if (rights.length === 0) return 'none'
  const by = areas
    .map(({ area }) => ({ area, verbs: verbs.filter((verb) => rights.includes(`${area}:${verb}`)) }))
    .filter((known) => known.verbs.length > 0)
  return by
    .map(({ area, verbs }) => `${area} ${verbs.filter((verb) => verb !== 'read' || verbs.length === 1).join(' ')}`)
    .join(', ')
}
