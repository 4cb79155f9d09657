import { open, Search, sorting, textField } from '../../components/page/search'

/** URL parameters of the list of clients. */
export const clientSearch = new Search({
  q: textField(),
  repository: open(),
  origin: open(),
  sort: sorting(['name', 'address', 'created_at'], 'name'),
  /** The client whose drawer is open. */
  client: textField(),
  /** The client that is being changed; "?" for a new one. */
  edit: textField(),
  /** The client whose machine gets an agent; "?" for a new one. */
  machine: textField(),
})
