import { many, open, Search, sorting, text } from '../../components/page/search'

/** URL parameters of the list of users. */
export const userSearch = new Search({
  q: text(),
  enabled: many(['true', 'false']),
  group: open(),
  origin: open(),
  sync: many(['in-step', 'waiting', 'drift', 'standalone']),
  sort: sorting(['name', 'full_name', 'enabled', 'origin', 'created_at'], 'name'),
  /** Name or id of the user in the drawer. */
  user: text(),
  /** "?" while the form for a new one is open. */
  edit: text(),
})
