import { freeListField, listField, Search, sortField, textField } from '../../components/page/search'

/** URL parameters of the list of groups. */
export const groupSearch = new Search({
  q: textField(),
  enabled: listField(['true', 'false']),
  origin: freeListField(),
  sort: sortField(['name', 'enabled', 'rank', 'members', 'created_at'], '-rank'),
  /** The group whose drawer is open. */
  group: textField(),
  /** newObject while the form for a new one is open. */
  edit: textField(),
  /** The clients for which the new group is a help desk. */
  desk: freeListField(),
})
