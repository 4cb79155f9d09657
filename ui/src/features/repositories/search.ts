import { freeListField, Search, sortField, textField } from '../../components/page/search'

/** URL parameters of the list of repositories. */
export const repositorySearch = new Search({
  q: textField(),
  node: freeListField(),
  origin: freeListField(),
  label: freeListField(),
  sort: sortField(['name', 'used', 'quota', 'created_at'], 'name'),
  /** The repository whose drawer is open. */
  repository: textField(),
  /** "quota" or "extend" while the drawer shows that form. */
  edit: textField(),
  /** Set while the balance of the storages is shown. */
  balance: textField(),
})
