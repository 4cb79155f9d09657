import { roles } from '../../components/nodes/roles'
import { many, open, Search, sorting, text, word } from '../../components/page/search'

export const statuses = ['offline', 'degraded', 'joining', 'left', 'online'] as const
export const modes = ['active', 'draining', 'maintenance'] as const

/** URL parameters of the list of nodes. */
export const nodeSearch = new Search({
  q: text(),
  status: many(statuses),
  role: many(roles),
  mode: many(modes),
  site: open(),
  sort: sorting(['name', 'status', 'mode', 'site', 'used', 'version', 'last_seen', 'address'], 'status'),
  node: text(),
  /** What is being added. */
  add: word(['', 'node', 'server'], ''),
})

/** Types of objects on a SEP sesam server, in the order of the tabs. */
export const objectKinds = [
  'user',
  'group',
  'external-group',
  'credential',
  'acl',
  'client',
  'task',
  'schedule',
  'datastore',
  'result',
] as const
export type ObjectKind = (typeof objectKinds)[number]

/** URL parameters of the objects of a server. */
export const objectSearch = new Search({
  kind: word(objectKinds, 'user'),
  q: text(),
  /** By default, results are sorted by time and all other objects by name. */
  sort: sorting(['name', 'status', 'parent', 'at'], ''),
  /** The object whose drawer is open. */
  object: text(),
})
