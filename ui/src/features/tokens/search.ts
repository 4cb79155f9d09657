import { choiceField, Search, sorting, textField } from '../../components/page/search'

/** URL parameters of the page of tokens. */
export const tokenSearch = new Search({
  kind: choiceField(['join', 'api'], 'join'),
  q: textField(),
  show: choiceField(['good', 'all'], 'good'),
  sort: sorting(['name', 'expires_at', 'created_at'], '-created_at'),
  /** "?" while the form for a new one is open. */
  edit: textField(),
})
