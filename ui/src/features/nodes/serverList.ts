import { hasText, matchesFilter } from '../../api/list'
import type { Server } from '../../api/types'
import { countProblems } from '../../components/status/ProtectionCounts'
import { capitalise, plural } from '../../text/format'
import { labelTexts } from '../../text/lines'
import { type serverSearch, statuses } from './search'

type Criteria = Omit<ReturnType<typeof serverSearch.read>, 'add'>

export const clientsWithProblems = (server: Server) => countProblems(server.figures?.by_status ?? {})

const fillOf = (space?: { used: number; total: number } | null) => (space ? space.used / space.total : -1)

/** Returns the space of the datastore that is closest to full. */
export function fullestSpace({ figures }: Server) {
  const all = figures?.datastores.flatMap(({ space }) => space ?? []) ?? []
  return all.sort((a, b) => Number(b.nearly_full) - Number(a.nearly_full) || fillOf(b) - fillOf(a))[0]
}

/** What can be wrong with a server, for the filter. */
export const problems: Record<string, { label: string; has: (server: Server) => boolean }> = {
  clients: { label: 'Clients need attention', has: (server) => clientsWithProblems(server) > 0 },
  failed: { label: 'Failed backups', has: ({ figures }) => Boolean(figures?.last_24h.failed) },
  space: { label: 'Datastore nearly full', has: (server) => Boolean(fullestSpace(server)?.nearly_full) },
  sync: { label: 'Not in sync', has: ({ sync }) => sync.cluster_mode === 'managed' && sync.status !== 'in-step' },
  missed: { label: 'Missed withdrawals', has: ({ sync }) => Boolean(sync.missed_withdrawals) },
}

export const problemsOf = (server: Server) => Object.keys(problems).filter((key) => problems[key]!.has(server))

export const modesOf = (server: Server) => [server.mode, server.sync.cluster_mode]

/** Says what is wrong with the server itself, or returns "". */
export function faultText({ enabled, reason, sync, figures }: Server): string {
  if (sync.missed_withdrawals) return `Has missed ${plural(sync.missed_withdrawals, 'withdrawal')}`
  const fault = reason || (sync.error && `sync failed: ${sync.error}`) || figures?.problem
  return enabled && fault ? capitalise(fault) : ''
}

const byText = (text: (server: Server) => string) => (a: Server, b: Server) =>
  text(a).localeCompare(text(b), 'en', { numeric: true })
const mostFirst = (value: (server: Server) => number) => (a: Server, b: Server) => value(b) - value(a)
const byName = byText((server) => server.name)
const byStatus = mostFirst((server) => -(statuses as readonly string[]).indexOf(server.status))
const byFault = mostFirst((server) => Number(faultText(server) !== ''))
const byClients = mostFirst(clientsWithProblems)

const orders: Record<string, (a: Server, b: Server) => number> = {
  name: byName,
  status: (a, b) => byStatus(a, b) || byFault(a, b) || byClients(a, b) || problemsOf(b).length - problemsOf(a).length,
  mode: byText((server) => server.sync.cluster_mode),
  site: byText((server) => server.site),
  version: byText((server) => server.version),
  clients: byClients,
  load: mostFirst(({ server }) => server?.scheduled_tasks ?? 0),
  failed: mostFirst((server) => server.figures?.last_24h.failed ?? 0),
  space: mostFirst((server) => fillOf(fullestSpace(server))),
}

/** Filters and sorts servers. A grid has few enough to do that in the browser, also by their figures. */
export function selectServers(all: Server[], { q, status, mode, problem, site, sort }: Criteria): Server[] {
  const order = orders[sort.replace(/^-/, '')] ?? byName
  const direction = sort.startsWith('-') ? -1 : 1

  return all
    .filter(
      (server) =>
        matchesFilter(status, server.status) &&
        matchesFilter(mode, ...modesOf(server)) &&
        matchesFilter(problem, ...problemsOf(server)) &&
        matchesFilter(site, server.site) &&
        hasText(q.trim(), server.name, server.id, server.server?.address, server.site, ...labelTexts(server)),
    )
    .sort((a, b) => direction * order(a, b) || byName(a, b))
}
