import { open, Search, sorting, text, word } from '../../components/page/search'

/** URL parameters of the list of certificates. */
export const certificateSearch = new Search({
  q: text(),
  node: open(),
  kind: word(['any', 'member', 'https'], 'any'),
  show: word(['valid', 'revoked', 'all'], 'valid'),
  sort: sorting(['not_after', 'node', 'created_at'], 'not_after'),
  /** The certificate whose drawer is open. */
  certificate: text(),
  /** "?" while the form for a new one is open. */
  edit: text(),
})
