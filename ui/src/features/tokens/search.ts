import { choiceField, Search, sortField, textField } from '../../components/page/search'

/** URL parameters of the page of tokens. */
export const tokenSearch = new Search({
  kind: choiceField(['join', 'api'], 'join'),
  q: textField(),
  show: choiceField(['good', 'all'], 'good'),
  sort: sortField(['name', 'expires_at', 'created_at'], '-created_at'),
  /** newObject while the form for a new one is open. */
  edit: textField(),
})
