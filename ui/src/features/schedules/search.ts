import { many, open, Search, sorting, text } from '../../components/page/search'

export const switches = ['true', 'false'] as const

/** URL parameters of the list of schedules. */
export const scheduleSearch = new Search({
  q: text(),
  enabled: many(switches),
  origin: open(),
  sort: sorting(['name', 'cron', 'zone', 'enabled', 'created_at'], 'name'),
  /** The schedule whose drawer is open. */
  schedule: text(),
  /** The schedule that is being changed; "?" for a new one. */
  edit: text(),
})
