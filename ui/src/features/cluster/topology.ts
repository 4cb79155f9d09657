import type { Node, Stats } from '../../api/types'
import { tiers } from '../../components/nodes/roles'

type Cell = Stats['nodes']['cells'][number]

/** States in drawing order, problems first. */
export const stateOrder = ['offline', 'degraded', 'draining', 'joining', 'left', 'unknown', 'online'] as const
export type ShownState = (typeof stateOrder)[number]

/** All nodes of one role at one site. */
export interface NodeGroup {
  total: number
  by: Record<ShownState, number>
  /** The nodes themselves, if there are few enough to show by name. */
  nodes?: Node[]
}

/** The grid as a table, with a column for each site and a row for each role that has nodes. */
export interface Table {
  sites: string[]
  rows: { role: string; title: string; note: string; places: NodeGroup[] }[]
}

/** Maximum number of nodes that a cell shows by name. */
const maxNamed = 6

/** Builds the table from the server's counts, with the nodes if they are known. Nodes without a site come last. */
export function buildTable(cells: Cell[], nodes: Node[] = []): Table {
  const sites = [...new Set(cells.map((cell) => cell.site))].sort(
    (a, b) => Number(a === '') - Number(b === '') || a.localeCompare(b),
  )
  const rows = tiers
    .map((tier) => {
      const at = (site: string) =>
        nodeGroup(
          cells.filter((cell) => cell.role === tier.role && cell.site === site),
          nodes.filter((node) => node.roles.includes(tier.role) && node.site === site),
        )
      return { ...tier, places: sites.map(at) }
    })
    .filter((row) => row.places.some((p) => p.total > 0))
  return { sites, rows }
}

function nodeGroup(cells: Cell[], nodes: Node[]): NodeGroup {
  const by = Object.fromEntries(stateOrder.map((state) => [state, 0])) as Record<ShownState, number>
  for (const { status, nodes } of cells) {
    if (status in by) by[status as ShownState] += nodes
  }
  const total = cells.reduce((sum, cell) => sum + cell.nodes, 0)
  return nodes.length === total && total <= maxNamed ? { total, by, nodes } : { total, by }
}

/** Whether any node has a site. */
export function hasSites(sites: string[]): boolean {
  return sites.some((site) => site !== '')
}
