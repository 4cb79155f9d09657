import { useMemo } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, thenByName, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { useDisabledReason } from '../../api/session'
import type { Repository } from '../../api/types'
import { sendEach } from '../../components/change/sendEach'
import { useStorageNames } from '../../components/form/names'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { LabelFilter } from '../../components/list/labels'
import { useSelection } from '../../components/list/useSelection'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { OriginFilter } from '../../components/sesam/OriginView'
import { isRemote, refOf } from '../../components/sesam/origin'
import { plural } from '../../text/format'
import { BalanceAction } from './Balance'
import { RepositoryCard, repositoryColumns } from './columns'
import { RepositoryDrawer } from './RepositoryDrawer'
import { repositorySearch } from './search'
import './repositories.css'

interface Params {
  q?: string
  node?: string[]
  origin?: string[]
  label?: string[]
  sort: string
}

const listing: Listing<Repository, Params> = {
  noun: 'repositories',
  fetch: (query) => unwrap(api.GET('/v1/repositories', { params: { query } })),
  matches: (repository, p) =>
    matchesFilter(p.node, ...repository.storages) &&
    matchesFilter(p.origin, repository.origin) &&
    hasText(p.q, repository.name, repository.id, ...repository.clients),
  mayMoveRow: (a, b) => a.name !== b.name || a.quota !== b.quota,
  pollInterval: 15_000, // the stream does not announce new sizes
}

/** Lists the repositories with the state of their copies and a capacity forecast. */
export function RepositoriesPage() {
  const [search, setSearch] = useSearchState(repositorySearch)
  const { q, node, origin, label, sort } = search
  const params = useMemo(
    () => ({ q: q || undefined, node, origin, label, sort: thenByName(sort) }),
    [q, node, origin, label, sort],
  )
  const list = useList(listing, params)
  const selection = useSelection('repositories', list)
  const cannotWrite = useDisabledReason('data:write')
  const liveText = useLiveText()
  const filtered = q !== '' || node.length + origin.length + label.length > 0
  const clear = () => setSearch({ q: '', label: [], node: [], origin: [] })
  const scrub = async () => {
    const begin = (repository: string) =>
      unwrap(api.POST('/v1/repositories/{repository}/scrub', { params: { path: { repository } } }))
    selection.select(await sendEach(selection.rows, (n) => `${plural(n, 'scrub')} started.`, begin))
  }

  return (
    <Page title="Repositories" note={`Stored data and its copies · ${liveText}`} actions={<BalanceAction />} fullHeight>
      <div className="card card-fills">
        <FilterBar
          hint="Name or ID"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="Storage"
            values={node}
            choices={useStorageNames()}
            onChange={(values) => setSearch({ node: values })}
          />
          <LabelFilter values={label} onChange={setSearch} />
          <OriginFilter values={origin} onChange={setSearch} />
        </FilterBar>
        <DataGrid
          noun="repository"
          list={list}
          columns={repositoryColumns}
          card={(repository) => <RepositoryCard repository={repository} />}
          nameOf={(repository) => repository.name}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selection={selection}
          isReadOnly={isRemote}
          onOpen={(repository) => setSearch({ repository: refOf(repository), edit: '' }, { push: true })}
          openedId={
            list.rows.find(
              (repository) => refOf(repository) === search.repository || repository.id === search.repository,
            )?.id
          }
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty title="No repositories yet">
              Each new client gets its own repository, unless it shares an existing one.
            </Empty>
          }
        />
        <BulkBar selection={selection}>
          <BulkAction send={scrub} disabledReason={cannotWrite}>
            Scrub
          </BulkAction>
        </BulkBar>
      </div>
      <RepositoryDrawer
        repository={search.repository}
        onClose={() => setSearch({ repository: '', edit: '' }, { push: true })}
      />
    </Page>
  )
}
