import { open, Search, sorting, textField } from '../../components/page/search'

/** URL parameters of the list of repositories. */
export const repositorySearch = new Search({
  q: textField(),
  node: open(),
  origin: open(),
  sort: sorting(['name', 'used', 'quota', 'created_at'], 'name'),
  /** The repository whose drawer is open. */
  repository: textField(),
  /** "quota" while the drawer shows that form. */
  edit: textField(),
})
