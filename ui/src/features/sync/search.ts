import { listField, Search, sorting, textField } from '../../components/page/search'

export const clusterModes = ['managed', 'standalone'] as const

/** URL parameters of the sync page. */
export const syncSearch = new Search({
  q: textField(),
  mode: listField(clusterModes),
  sort: sorting(['node', 'status'], 'node'),
  /** The server whose drawer is open. */
  server: textField(),
})
