import { listField, open, Search, sorting, textField } from '../../components/page/search'

export const switches = ['true', 'false'] as const

/** URL parameters of the list of schedules. */
export const scheduleSearch = new Search({
  q: textField(),
  enabled: listField(switches),
  origin: open(),
  sort: sorting(['name', 'cron', 'zone', 'enabled', 'created_at'], 'name'),
  /** The schedule whose drawer is open. */
  schedule: textField(),
  /** The schedule that is being changed; "?" for a new one. */
  edit: textField(),
})
