import { choiceField, freeListField, Search, sortField, textField } from '../../components/page/search'

/** URL parameters of the list of certificates. */
export const certificateSearch = new Search({
  q: textField(),
  node: freeListField(),
  kind: choiceField(['any', 'member', 'https'], 'any'),
  show: choiceField(['valid', 'revoked', 'all'], 'valid'),
  sort: sortField(['not_after', 'node', 'created_at'], '-created_at'),
  /** The certificate whose drawer is open. */
  certificate: textField(),
  /** newObject while the form for a new one is open. */
  edit: textField(),
})
