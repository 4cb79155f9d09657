import { freeListField, Search, sortField, textField } from '../../components/page/search'

/** URL parameters of the list of clients. */
export const clientSearch = new Search({
  q: textField(),
  repository: freeListField(),
  origin: freeListField(),
  sort: sortField(['name', 'address', 'created_at'], 'name'),
  /** The client whose drawer is open. */
  client: textField(),
  /** The client that is being changed; newObject for a new one. */
  edit: textField(),
  /** The client whose machine gets an agent; newObject for a new one. */
  machine: textField(),
})
