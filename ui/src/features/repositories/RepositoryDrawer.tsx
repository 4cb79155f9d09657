import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { api, unwrap } from '../../api/client'
import { objectQuery } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Repository } from '../../api/types'
import { AccessList } from '../../components/access/AccessList'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { notifySuccess } from '../../components/page/notify'
import { useSearchState } from '../../components/page/useSearchState'
import { DatastoreMeter } from '../../components/sesam/Datastore'
import { OriginNote, originFacts } from '../../components/sesam/OriginView'
import { isRemote } from '../../components/sesam/origin'
import { bytes } from '../../text/format'
import { FullIn, RepositoryBadge, Used } from './columns'
import { AutoExtend, ExtendForm } from './ExtendForm'
import { VerifyAction } from './InBucket'
import { QuotaForm } from './QuotaForm'
import { LastRepair, RepairAction } from './Repair'
import { repositorySearch } from './search'
import { VolumeDetails, Volumes } from './Volumes'
import { Work } from './Work'

/** Drawer with the details of one repository. */
export function RepositoryDrawer({ repository, onClose }: { repository: string; onClose: () => void }) {
  const query = useQuery({
    ...objectQuery('repositories', repository, (repository) =>
      unwrap(api.GET('/v1/repositories/{repository}', { params: { path: { repository } } })),
    ),
    refetchInterval: ({ state }) => (state.data?.repair?.status === 'running' ? 1500 : 10_000),
  })
  return (
    <DetailsDrawer
      name={repository}
      query={query}
      size={560}
      onClose={onClose}
      title={(data) => (
        <>
          {data?.name ?? repository} {data && <RepositoryBadge repository={data} />}
        </>
      )}
    >
      {(data) => {
        if (isRemote(data)) return <RemoteDetails repository={data} />
        return data.volume_of ? <VolumeDetails volume={data} /> : <Body key={data.id} repository={data} />
      }}
    </DetailsDrawer>
  )
}

function Body({ repository }: { repository: Repository }) {
  const cannotWrite = useDisabledReason('data:write')
  const cannotRun = useDisabledReason('backups:run')
  const [search, setSearch] = useSearchState(repositorySearch)
  const editing = search.edit === 'quota'
  const setEditing = (on: boolean) => setSearch({ edit: on ? 'quota' : '' })
  const noData = repository.copies.length === 0 ? 'This repository has no data yet.' : undefined
  const verify = async () => {
    await unwrap(api.POST('/v1/repositories/{repository}/verify', { params: { path: { repository: repository.id } } }))
    notifySuccess('Verification started. Its result lists all damaged backups.')
  }
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action onClick={() => setEditing(true)} disabledReason={cannotWrite}>
          {repository.quota_full_in_days === 0 ? 'Raise the quota' : 'Edit quota'}
        </Action>
        <Action onClick={() => setSearch({ edit: 'extend' })} disabledReason={cannotWrite ?? noData}>
          Extend
        </Action>
        <VerifyAction repository={repository} disabledReason={cannotRun ?? noData} onConfirm={verify} />
        <RepairAction repository={repository} disabledReason={cannotWrite ?? noData} />
      </div>
      {editing && <QuotaForm repository={repository} onDone={() => setEditing(false)} />}
      {search.edit === 'extend' && <ExtendForm repository={repository} onDone={() => setEditing(false)} />}
      <Details rows={facts(repository)} />
      <Volumes repository={repository} />
      <LastRepair repository={repository} />
      <h2>Jobs</h2>
      <Work repository={repository} />
      <AccessList kind="repositories" object={repository} right="data:read" />
    </div>
  )
}

/** Read-only details of a datastore on a SEP sesam server. */
function RemoteDetails({ repository }: { repository: Repository }) {
  return (
    <div className="drawer">
      <OriginNote row={repository} />
      <Details
        rows={[['Used', <DatastoreMeter key="used" space={repository.space} withSize />], ...originFacts(repository)]}
      />
    </div>
  )
}

function facts(repository: Repository): [string, ReactNode][] {
  return [
    ['Used', <Used key="used" repository={repository} />],
    ['Copies', `${repository.copies.length} of ${repository.copies_wanted} wanted`],
    ['Quota', repository.quota > 0 ? `${bytes(repository.quota)} for each copy` : 'none'],
    ['Forecast', <FullIn key="full" repository={repository} />],
    ['Extension', <AutoExtend key="extend" repository={repository} />],
    [
      'Clients',
      <span key="clients" className="links">
        {repository.clients.map((client) => (
          <Link key={client} to="/clients/$client" params={{ client }} className="plain-link">
            {client}
          </Link>
        ))}
        {repository.clients.length === 0 && 'none'}
      </span>,
    ],
    ['Repository ID', <Code key="id">{repository.id}</Code>],
  ]
}
