import { choiceField, Search, sortField, textField } from '../../components/page/search'

/** URL parameters of the page of notifications. */
export const notificationSearch = new Search({
  kind: choiceField(['receivers', 'sent'], 'receivers'),
  q: textField(),
  sort: sortField(['name', 'created_at'], 'name'),
})
