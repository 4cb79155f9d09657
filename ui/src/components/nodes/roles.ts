import type { Icon } from '@tabler/icons-react'
import { IconBackups, IconClients, IconManager, IconNodes, IconSesam } from '../icons'

interface Role {
  id: string
  name: string
  icon: Icon
  /** The row of the overview with the nodes of this role; managers have a row of their own. */
  tier?: { title: string; note: string }
}

/** A node with several roles gets the icon of the first one here. */
const knownRoles: Role[] = [
  { id: 'cluster-manager', name: 'Manager', icon: IconManager },
  {
    id: 'backup-manager',
    name: 'Backup manager',
    icon: IconNodes,
    tier: { title: 'Backup managers', note: 'run the jobs' },
  },
  { id: 'backup-client', name: 'Client agent', icon: IconClients },
  {
    id: 'sesam-server',
    name: 'SEP sesam server',
    icon: IconSesam,
    tier: { title: 'SEP sesam', note: 'servers and agents' },
  },
  {
    id: 'backup-storage',
    name: 'Backup storage',
    icon: IconBackups,
    tier: { title: 'Backup storages', note: 'store the data' },
  },
]

/** The roles of nodes. */
export const roles = knownRoles.map(({ id }) => id)

/** The rows of the overview below the managers, from top to bottom. */
export const tiers = knownRoles.flatMap(({ id, tier }) => (tier ? [{ role: id, ...tier }] : []))

/** Returns the display name of a role. */
export function roleName(role: string): string {
  return knownRoles.find(({ id }) => id === role)?.name ?? role
}

/** Returns the display names of all roles of a node. */
export function roleList(of: string[]): string {
  return of.map(roleName).join(', ') || '–'
}

/** Returns the icon for a node with these roles. */
export function roleIcon(of: string[]): Icon {
  return knownRoles.find(({ id }) => of.includes(id))?.icon ?? IconBackups
}
