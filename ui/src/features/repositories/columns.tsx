import type { Repository } from '../../api/types'
import { useStorages } from '../../components/form/names'
import { IconRepositories } from '../../components/icons'
import type { Column } from '../../components/list/column'
import { ownersLabelColumn } from '../../components/list/labels'
import { Ago } from '../../components/page/Ago'
import { DatastoreBadge, DatastoreMeter } from '../../components/sesam/Datastore'
import { keptOnServer, NameCell, OriginMark } from '../../components/sesam/OriginView'
import { isRemote } from '../../components/sesam/origin'
import { Meter } from '../../components/status/Meter'
import { StateBadge } from '../../components/status/StateBadge'
import { copyStates, lookOf } from '../../components/status/states'
import { bytes, percent } from '../../text/format'
import { daysUntilFull, forecastText, scrubbedAt, storagesText } from './health'

const emptyCell = <span className="cell-muted">–</span>

/** The state of a repository, or of a datastore of a SEP sesam server. */
export function RepositoryBadge({ repository }: { repository: Repository }) {
  if (isRemote(repository)) return <DatastoreBadge space={repository.space} stale={repository.stale} />
  return <StateBadge look={lookOf(copyStates, repository.state)} />
}

/** The used space of a repository, relative to its quota if it has one. */
export function Used({ repository }: { repository: Repository }) {
  if (isRemote(repository)) return <DatastoreMeter space={repository.space} />
  const { quota, used: size } = repository
  if (!repository.filled) return emptyCell
  if (quota <= 0)
    return <span className={size > 0 ? 'cell-number' : 'cell-muted'}>{size > 0 ? bytes(size) : 'not known yet'}</span>
  return (
    <span className="cell-meter" title={`${bytes(size)} of ${bytes(quota)}`}>
      <Meter
        label={`${percent(size, quota)} of the quota`}
        total={quota}
        parts={[{ key: 'used', count: size, tone: size / quota > 0.9 ? 'red' : 'accent' }]}
      />
      {bytes(size)}
    </span>
  )
}

/** Forecast of when the quota or the storage for new data of a repository will be full. */
export function FullIn({ repository }: { repository: Repository }) {
  const { text, soon } = forecastText(daysUntilFull(repository, useStorages().data?.items ?? []))
  if (isRemote(repository))
    return repository.space && <span className="cell-muted">{bytes(repository.space.free)} free</span>
  return <span className={soon ? 'cell-warn' : 'cell-muted'}>{text}</span>
}

export function Scrubbed({ at }: { at: string | null }) {
  return at ? <Ago at={at} /> : <span className="cell-muted">never</span>
}

/** The columns of the list of repositories. */
export const repositoryColumns: Column<Repository>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(210px, 2fr)',
    sort: 'name',
    cell: (repository) => <NameCell icon={IconRepositories} row={repository} />,
  },
  { id: 'state', title: 'State', width: '124px', cell: (repository) => <RepositoryBadge repository={repository} /> },
  {
    id: 'used',
    title: 'Used',
    essential: true,
    width: '132px',
    sort: 'used',
    cell: (repository) => <Used repository={repository} />,
  },
  {
    id: 'quota',
    title: 'Quota',
    width: '92px',
    sort: 'quota',
    cell: (repository) =>
      isRemote(repository) ? (
        repository.space && <span className="cell-muted cell-number">{bytes(repository.space.total)}</span>
      ) : (
        <span className="cell-muted cell-number">{repository.quota > 0 ? bytes(repository.quota) : 'none'}</span>
      ),
  },
  {
    id: 'full',
    title: 'Forecast',
    essential: true,
    width: '120px',
    cell: (repository) => <FullIn repository={repository} />,
  },
  {
    id: 'storages',
    title: 'Stored on',
    width: 'minmax(130px, 1.3fr)',
    cell: (repository) => storagesText(repository) || '–',
  },
  {
    id: 'clients',
    title: 'Clients',
    width: 'minmax(120px, 1.3fr)',
    cell: (repository) => (isRemote(repository) ? keptOnServer : repository.clients.join(', ') || '–'),
  },
  {
    id: 'scrubbed',
    title: 'Last scrub',
    width: '100px',
    cell: (repository) => {
      const copies = (repository.volumes ?? [repository]).flatMap((volume) => volume.copies)
      return !isRemote(repository) && <Scrubbed at={scrubbedAt(copies)} />
    },
  },
  ownersLabelColumn,
]

/** Card layout for narrow screens. */
export function RepositoryCard({ repository }: { repository: Repository }) {
  return (
    <>
      <span className="card-name">
        {repository.name} <OriginMark row={repository} />
      </span>
      <span>
        <RepositoryBadge repository={repository} />
      </span>
      <span className="card-note">
        {[repository.used > 0 && bytes(repository.used), storagesText(repository)].filter(Boolean).join(' on ')}
      </span>
      <span className="card-side">
        <FullIn repository={repository} />
      </span>
    </>
  )
}
