import { open, Search, sorting, text } from '../../components/page/search'

/** URL parameters of the list of groups. */
export const groupSearch = new Search({
  q: text(),
  origin: open(),
  sort: sorting(['name', 'rank', 'members', 'created_at'], '-rank'),
  /** The group whose drawer is open. */
  group: text(),
  /** "?" while the form for a new one is open. */
  edit: text(),
})
