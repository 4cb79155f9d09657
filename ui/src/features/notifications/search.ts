import { choiceField, Search, sorting, textField } from '../../components/page/search'

/** URL parameters of the page of notifications. */
export const notificationSearch = new Search({
  kind: choiceField(['receivers', 'sent'], 'receivers'),
  q: textField(),
  sort: sorting(['name', 'created_at'], 'name'),
})
