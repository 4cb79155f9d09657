/** The fields that tell where an object comes from. */
export interface Origin {
  id: string
  origin: string
  /**
   * When the object was first seen in its current state. Set only for objects that exist on a SEP
   * sesam server alone.
   */
  seen_at?: string
  /** The server is unreachable, so the data may be out of date. */
  stale?: boolean
}

/** The origins of a user or group. Lists show one row for each name. */
export interface Origins extends Origin {
  origins: string[]
}

/** Some rows have only an id. That doesn't suffice for users and groups, which keep it when they are imported. */
const remoteId = /^[^.]+\.(client|task|datastore)\.[0-9a-f]{24}$/

/** Origin of the cluster's own objects. */
export const clusterOrigin = 'cluster'

/**
 * Whether an object exists only on a SEP sesam server.
 * Objects that the cluster has taken over keep their origin but belong to the cluster.
 */
export function isRemote(row: Partial<Pick<Origin, 'id' | 'seen_at'>>): boolean {
  return row.seen_at !== undefined || remoteId.test(row.id ?? '')
}

/** Returns the rows that belong to the cluster. */
export function ownedByCluster<T extends Pick<Origin, 'seen_at'>>(rows: T[]): T[] {
  return rows.filter((row) => !isRemote(row))
}

/** Returns the name or id that identifies an object in requests. Names refer to the cluster's own objects. */
export function refOf(row: Omit<Origin, 'origin'> & { name: string }): string {
  return isRemote(row) ? row.id : row.name
}

/** Returns the name of an object, as SERVER/NAME if it belongs to a server. */
export function qualifiedName(row: Origin & { name: string }): string {
  return isRemote(row) ? `${row.origin}/${row.name}` : row.name
}

/** Returns the display name of an origin. */
export function originName(origin: string): string {
  return origin === clusterOrigin ? 'This cluster' : origin
}
