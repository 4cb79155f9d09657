import { Search, sorting, text, word } from '../../components/page/search'

/** URL parameters of the page of notifications. */
export const notificationSearch = new Search({
  kind: word(['receivers', 'sent'], 'receivers'),
  q: text(),
  sort: sorting(['name', 'created_at'], 'name'),
})
