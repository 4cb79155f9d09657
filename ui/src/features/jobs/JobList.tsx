import { type ReactNode, useMemo } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, useList } from '../../api/list'
import { useDisabledReason } from '../../api/session'
import type { Job } from '../../api/types'
import { sendEach } from '../../components/change/sendEach'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { useNodeNames } from '../../components/form/names'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import type { Column } from '../../components/list/column'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { useSelection } from '../../components/list/useSelection'
import { useSearchState } from '../../components/page/useSearchState'
import { JobBadge, JobFacts, JobState } from '../../components/runs/JobView'
import { cancelJob, kindText, useJob } from '../../components/runs/jobs'
import { isActive } from '../../components/runs/run'
import { UndoRestore } from '../../components/runs/UndoRestore'
import { lookOf, runStates } from '../../components/status/states'
import { plural } from '../../text/format'
import { JobCard } from './columns'
import { JobReaders } from './JobReaders'
import { jobSearch, statuses } from './search'

type Noun = 'restores' | 'verifications' | 'drills'

interface Params {
  q?: string
  status?: string[]
  node?: string[]
  backup?: string[]
  sort: string
}

const paths = { restores: '/v1/restores', verifications: '/v1/verifications', drills: '/v1/drills' } as const

function listingOf(noun: Noun): Listing<Job, Params> {
  return {
    noun,
    fetch: (query) => unwrap(api.GET(paths[noun], { params: { query } })),
    matches: (job, p) =>
      matchesFilter(p.status, job.status) &&
      matchesFilter(p.node, job.node) &&
      matchesFilter(p.backup, job.backup) &&
      hasText(p.q, job.id, job.node),
    mayMoveRow: (a, b) => a.status !== b.status || a.node !== b.node,
  }
}

const listings = {
  restores: listingOf('restores'),
  verifications: listingOf('verifications'),
  drills: listingOf('drills'),
}

interface Props {
  noun: Noun
  /** What one job is called in messages. */
  singularNoun: string
  columns: Column<Job>[]
  empty: ReactNode
}

/** A list of jobs of one kind, with a drawer for the details. */
export function JobList({ noun, singularNoun, columns, empty }: Props) {
  const [search, setSearch] = useSearchState(jobSearch)
  const { q, status, node, backup, sort } = search
  const params = useMemo(() => ({ q: q || undefined, status, node, backup, sort }), [q, status, node, backup, sort])
  const list = useList(listings[noun], params)
  const selection = useSelection(noun, list)
  const disabledReason = useDisabledReason(noun === 'restores' ? 'backups:restore' : 'backups:run')
  const filtered = q !== '' || [status, node, backup].some((values) => values.length > 0)
  const clear = () => setSearch({ q: '', status: [], node: [], backup: [] })
  const activeJobs = selection.rows.filter((job) => isActive(job.status))
  const stop = () =>
    sendEach(
      activeJobs.map(({ id }) => ({ id, name: id })),
      (n) => `Cancelling ${plural(n, singularNoun)}.`,
      cancelJob,
    ).then(selection.select)
  return (
    <div className="card card-fills">
      <FilterBar
        hint="Node or ID"
        text={q}
        onText={(text) => setSearch({ q: text })}
        filtered={filtered}
        onClear={clear}
      >
        <Filter
          name="Status"
          values={status}
          choices={statuses.map((value) => ({ value, label: lookOf(runStates, value).word }))}
          onChange={(values) => setSearch({ status: statuses.filter((s) => values.includes(s)) })}
        />
        <Filter name="Node" values={node} choices={useNodeNames()} onChange={(values) => setSearch({ node: values })} />
        {backup.length > 0 && (
          <Filter name="Backup" values={backup} choices={[]} onChange={(values) => setSearch({ backup: values })} />
        )}
      </FilterBar>
      <DataGrid
        noun={singularNoun}
        list={list}
        columns={columns}
        card={(job) => <JobCard job={job} />}
        nameOf={(job) => `${kindText(job)} ${job.id}`}
        sort={sort}
        onSort={(field) => setSearch({ sort: field })}
        selection={selection}
        onOpen={(job) => setSearch({ job: job.id }, { push: true })}
        openedId={search.job || undefined}
        filtered={filtered}
        onClear={clear}
        empty={empty}
      />
      <BulkBar selection={selection}>
        <BulkAction send={stop} only={activeJobs} disabledReason={disabledReason}>
          Cancel
        </BulkAction>
        {activeJobs.length === 0 && <span>None is running</span>}
      </BulkBar>
      <JobDrawer noun={noun} id={search.job} onClose={() => setSearch({ job: '' }, { push: true })} />
    </div>
  )
}

function JobDrawer({ noun, id, onClose }: { noun: Noun; id: string; onClose: () => void }) {
  const query = useJob(noun, id)
  return (
    <DetailsDrawer
      name={id}
      query={query}
      size={520}
      onClose={onClose}
      title={(job) =>
        job && (
          <>
            {kindText(job)} <JobBadge job={job} />
          </>
        )
      }
    >
      {(job) => (
        <div className="drawer">
          <JobState job={job} />
          <UndoRestore key={`undo-${job.id}`} restore={job} />
          <JobFacts job={job} />
          {job.readers !== undefined && <JobReaders key={job.id} job={job} />}
        </div>
      )}
    </DetailsDrawer>
  )
}
