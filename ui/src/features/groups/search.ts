import { freeListField, Search, sortField, textField } from '../../components/page/search'

/** URL parameters of the list of groups. */
export const groupSearch = new Search({
  q: textField(),
  origin: freeListField(),
  sort: sortField(['name', 'rank', 'members', 'created_at'], '-rank'),
  /** The group whose drawer is open. */
  group: textField(),
  /** newObject while the form for a new one is open. */
  edit: textField(),
})
