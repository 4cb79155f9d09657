import { freeListField, listField, Search, sortField, textField } from '../../components/page/search'

export const enabledValues = ['true', 'false'] as const

/** URL parameters of the list of schedules. */
export const scheduleSearch = new Search({
  q: textField(),
  enabled: listField(enabledValues),
  origin: freeListField(),
  sort: sortField(['name', 'cron', 'zone', 'enabled', 'created_at'], 'name'),
  /** The schedule whose drawer is open. */
  schedule: textField(),
  /** The schedule that is being changed; newObject for a new one. */
  edit: textField(),
})
