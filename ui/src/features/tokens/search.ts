import { Search, sorting, text, word } from '../../components/page/search'

/** URL parameters of the page of tokens. */
export const tokenSearch = new Search({
  kind: word(['join', 'api'], 'join'),
  q: text(),
  show: word(['good', 'all'], 'good'),
  sort: sorting(['name', 'expires_at', 'created_at'], '-created_at'),
  /** "?" while the form for a new one is open. */
  edit: text(),
})
