import { listField, open, Search, sorting, textField } from '../../components/page/search'

export const switches = ['true', 'false'] as const

/** URL parameters of the list of tasks. */
export const taskSearch = new Search({
  q: textField(),
  enabled: listField(switches),
  client: open(),
  schedule: open(),
  origin: open(),
  sort: sorting(['name', 'client', 'schedule', 'priority', 'enabled', 'created_at'], 'name'),
  /** The task whose drawer is open. */
  task: textField(),
  /** The task that is being changed; "?" for a new one. */
  edit: textField(),
  /** The client of the new task. */
  of: textField(),
})
