import { open, Search, sorting, text } from '../../components/page/search'

/** URL parameters of the list of clients. */
export const clientSearch = new Search({
  q: text(),
  repository: open(),
  origin: open(),
  sort: sorting(['name', 'address', 'created_at'], 'name'),
  /** The client whose drawer is open. */
  client: text(),
  /** The client that is being changed; "?" for a new one. */
  edit: text(),
  /** The client whose machine gets an agent; "?" for a new one. */
  machine: text(),
})
