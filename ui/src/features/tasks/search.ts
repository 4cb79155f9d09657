import { freeListField, listField, Search, sortField, textField } from '../../components/page/search'

export const enabledValues = ['true', 'false'] as const

/** URL parameters of the list of tasks. */
export const taskSearch = new Search({
  q: textField(),
  enabled: listField(enabledValues),
  client: freeListField(),
  schedule: freeListField(),
  label: freeListField(),
  origin: freeListField(),
  sort: sortField(['name', 'client', 'schedule', 'priority', 'enabled', 'created_at'], 'name'),
  /** The task whose drawer is open. */
  task: textField(),
  /** The task that is being changed; newObject for a new one. */
  edit: textField(),
  /** The client of the new task. */
  of: textField(),
  /** The task that the new one is a copy of. */
  like: textField(),
})
