import { many, open, Search, sorting, text } from '../../components/page/search'

export const switches = ['true', 'false'] as const

/** URL parameters of the list of tasks. */
export const taskSearch = new Search({
  q: text(),
  enabled: many(switches),
  client: open(),
  schedule: open(),
  origin: open(),
  sort: sorting(['name', 'client', 'schedule', 'priority', 'enabled', 'created_at'], 'name'),
  /** The task whose drawer is open. */
  task: text(),
  /** The task that is being changed; "?" for a new one. */
  edit: text(),
  /** The client of the new task. */
  of: text(),
})
