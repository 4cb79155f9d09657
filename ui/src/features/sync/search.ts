import { listField, Search, sortField, textField } from '../../components/page/search'

export const clusterModes = ['managed', 'standalone'] as const

/** URL parameters of the sync page. */
export const syncSearch = new Search({
  q: textField(),
  mode: listField(clusterModes),
  sort: sortField(['node', 'status'], 'node'),
  /** The server whose drawer is open. */
  server: textField(),
})
