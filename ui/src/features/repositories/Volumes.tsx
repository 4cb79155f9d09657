import { Link } from '@tanstack/react-router'
import { Fragment } from 'react'
import type { Repository } from '../../api/types'
import { OldCopies } from '../../components/nodes/OldCopies'
import { bytes } from '../../text/format'
import { Copies } from './Copies'
import { Work } from './Work'

/** Lists the copies of a repository, volume by volume if it has several. */
export function Volumes({ repository }: { repository: Repository }) {
  const { volumes } = repository
  if (!volumes)
    return (
      <>
        <h2>Copies</h2>
        <Copies repository={repository} />
        <OldCopies all={repository.old_copies} repository={repository.name} />
      </>
    )
  return volumes.map((volume, i) => (
    <Fragment key={volume.id}>
      <h2>Volume {i + 1}</h2>
      <p className="cell-muted">
        {volume.name}, {bytes(volume.used)}.{i === 0 && ' It has the indexes and directories.'}
        {volume.open && ' New data goes here.'}
        {volume.weaker && ` It is less protected than an earlier volume: it has ${volume.weaker}.`}
      </p>
      <Copies repository={{ ...repository, ...volume }} />
      <OldCopies all={volume.old_copies} repository={volume.name} />
    </Fragment>
  ))
}

/** Details of a single volume, to which alerts and jobs link. */
export function VolumeDetails({ volume }: { volume: Repository }) {
  return (
    <div className="drawer">
      <p>
        This is a volume of repository{' '}
        <Link to="/repositories" search={{ repository: volume.volume_of }} className="plain-link">
          {volume.volume_of}
        </Link>
        .
      </p>
      <Volumes repository={volume} />
      <h2>Jobs</h2>
      <Work repository={volume} />
    </div>
  )
}
