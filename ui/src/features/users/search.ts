import { freeListField, listField, Search, sortField, textField } from '../../components/page/search'

/** URL parameters of the list of users. */
export const userSearch = new Search({
  q: textField(),
  enabled: listField(['true', 'false']),
  group: freeListField(),
  origin: freeListField(),
  sync: listField(['in-step', 'waiting', 'drift', 'partial', 'unreachable', 'reserved', 'standalone']),
  sort: sortField(['name', 'full_name', 'enabled', 'origin', 'created_at'], 'name'),
  /** Name or id of the user in the drawer. */
  user: textField(),
  /** newObject while the form for a new one is open. */
  edit: textField(),
})

/** URL parameters of the table of people by servers. */
export const peopleSearch = new Search({
  q: textField(),
  differs: listField(['true', 'false']),
  /** The servers whose accounts are shown; all if empty. */
  server: freeListField(),
  sort: sortField(['name'], 'name'),
  /** Name or id of the user in the drawer. */
  user: textField(),
})
