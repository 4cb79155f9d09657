import type { Copy, Node, Repository } from '../../api/types'
import { plural } from '../../text/format'

/** Lists the storages of a repository, with a plus sign between volumes. */
export function storagesText(repository: { storages: string[]; volumes?: { storages: string[] }[] }): string {
  return (repository.volumes ?? [repository]).map(({ storages }) => storages.join(', ')).join(' + ')
}

/** Returns the oldest of the last scrubs of all copies, or null if a copy was never scrubbed. */
export function scrubbedAt(copies: Pick<Copy, 'scrubbed_at'>[]): string | null {
  if (copies.length === 0 || copies.some((copy) => !copy.scrubbed_at)) return null
  return copies.map((copy) => copy.scrubbed_at!).sort()[0]!
}

/** Returns the days until the quota or a storage for new data is full, or undefined if none is filling up. */
export function daysUntilFull(
  repository: Pick<Repository, 'storages' | 'quota_full_in_days'> & { volumes?: { storages: string[] }[] },
  nodes: Pick<Node, 'name' | 'capacity'>[],
): number | undefined {
  const { storages } = repository.volumes?.at(-1) ?? repository
  const days = nodes.filter((node) => storages.includes(node.name)).map((node) => node.capacity?.full_in_days)
  const known = [...days, repository.quota_full_in_days].filter((n) => typeof n === 'number')
  return known.length === 0 ? undefined : Math.min(...known)
}

/** Describes the forecast: "full in 6 days". Only a quota has 0 days left; a disk has at least one. */
export function forecastText(days: number | undefined): { text: string; soon: boolean } {
  if (days === undefined) return { text: 'no forecast', soon: false }
  return { text: days === 0 ? 'quota too small' : `full in ${plural(days, 'day')}`, soon: days <= 30 }
}
