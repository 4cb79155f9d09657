import type { Alert, Copy, Node, Repository } from '../../api/types'
import { plural } from '../../text/format'

/** The states of a copy, the most severe first. */
const order = ['damaged', 'gone', 'behind', 'empty', 'copying', 'written', 'whole']

/** Returns the state of the worst copy. */
export function worstCopyState(copies: Pick<Copy, 'state'>[]): string {
  const states = copies.map((copy) => copy.state)
  return order.find((state) => states.includes(state)) ?? states[0] ?? ''
}

/** Returns the state of a repository: that of its worst copy, unless storages are offline. */
export function stateOf(
  { filled, copies }: Pick<Repository, 'filled'> & { copies: Pick<Copy, 'state' | 'storage'>[] },
  storages: Pick<Node, 'name' | 'status'>[],
): string {
  if (!filled) return 'unused'
  const state = worstCopyState(copies)
  const offline = copies.filter(({ storage }) =>
    storages.some(({ name, status }) => name === storage && status === 'offline'),
  ).length
  if (offline > 0 && offline === copies.length) return 'offline'
  if (state === 'empty') return 'behind' // a copy has no data yet, but the repository has
  if (!['written', 'whole'].includes(state)) return state
  return offline > 0 ? 'partly' : 'whole'
}

/** Returns the state of the worst volume of a repository. Each volume needs a usable copy of its own. */
export function repositoryStateOf(
  repository: Parameters<typeof stateOf>[0] & { volumes?: { copies: Pick<Copy, 'state' | 'storage'>[] }[] },
  storages: Pick<Node, 'name' | 'status'>[],
): string {
  const states = (repository.volumes ?? [repository]).map(({ copies }) => stateOf({ ...repository, copies }, storages))
  return ['offline', ...order.slice(0, -2), 'partly'].find((state) => states.includes(state)) ?? states[0]!
}

const damageAlerts = ['backup_unreadable', 'backups_damaged', 'repository_key']

/** Reports whether reading a repository has failed. Its copies may all look complete to their storages. */
export function isUnreadable(id: string, alerts: Pick<Alert, 'kind' | 'object'>[]): boolean {
  return alerts.some(({ kind, object }) => object.id === id && damageAlerts.includes(kind))
}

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
