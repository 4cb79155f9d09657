import { open, Search, sorting, text } from '../../components/page/search'

/** URL parameters of the list of repositories. */
export const repositorySearch = new Search({
  q: text(),
  node: open(),
  origin: open(),
  sort: sorting(['name', 'used', 'quota', 'created_at'], 'name'),
  /** The repository whose drawer is open. */
  repository: text(),
  /** "quota" while the drawer shows that form. */
  edit: text(),
})
