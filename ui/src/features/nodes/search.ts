import { roles } from '../../components/nodes/roles'
import { choiceField, freeListField, listField, Search, sortField, textField } from '../../components/page/search'

export const statuses = ['offline', 'degraded', 'joining', 'left', 'disabled', 'online'] as const
export const modes = ['active', 'draining', 'maintenance'] as const
export const allModes = [...modes, 'managed', 'standalone'] as const
export const serverStatuses = ['offline', 'joining', 'disabled', 'online'] as const
export const serverModes = ['managed', 'standalone', 'maintenance'] as const

/** URL parameters of the list of nodes. */
export const nodeSearch = new Search({
  q: textField(),
  status: listField(statuses),
  role: listField(roles),
  mode: listField(allModes),
  site: freeListField(),
  label: freeListField(),
  sort: sortField(['name', 'status', 'mode', 'site', 'used', 'version', 'last_seen', 'address'], 'status'),
  node: textField(),
  /** Which dialog for adding is open; "" for none. */
  add: choiceField(['', 'node'], ''),
})

/** URL parameters of the list of SEP sesam servers. */
export const serverSearch = new Search({
  q: textField(),
  status: listField(serverStatuses),
  mode: listField(serverModes),
  problem: listField(['clients', 'failed', 'space', 'sync', 'missed']),
  site: freeListField(),
  sort: sortField(['name', 'status', 'mode', 'clients', 'failed', 'space', 'load', 'site', 'version'], 'status'),
  add: choiceField(['', 'server'], ''),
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
  'media-pool',
  'location',
  'event',
  'command-event',
] as const
export type ObjectKind = (typeof objectKinds)[number]

/** URL parameters of the objects of a server. */
export const objectSearch = new Search({
  kind: choiceField(objectKinds, 'user'),
  q: textField(),
  /** By default, results are sorted by time and all other objects by name. */
  sort: sortField(['name', 'status', 'parent', 'at'], ''),
  /** The object whose drawer is open. */
  object: textField(),
})
