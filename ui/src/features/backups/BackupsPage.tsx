import { useNavigate } from '@tanstack/react-router'
import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { useDisabledReason, useStats } from '../../api/session'
import type { Backup } from '../../api/types'
import { useClientNames, useNodeNames, useTaskNames } from '../../components/form/names'
import { IconPlus } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { DayFilter } from '../../components/list/DayFilter'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { LabelFilter, useLabelsOf } from '../../components/list/labels'
import { useRoutineFilter } from '../../components/list/routine'
import { useSelection } from '../../components/list/useSelection'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { noTaskSelected } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { isActive, titleOf } from '../../components/runs/run'
import { OriginFilter, SimulationNote } from '../../components/sesam/OriginView'
import { isRemote } from '../../components/sesam/origin'
import { conditionWord, lookOf, runStates } from '../../components/status/states'
import { dayRange } from '../../text/days'
import { capitalise, count } from '../../text/format'
import { BinActions } from './Bin'
import { BackupCard, backupColumns } from './columns'
import { CancelDialog, DeleteDialog } from './dialogs'
import { RunDialog } from './RunDialog'
import { runAgain, toRepeat } from './runAgain'
import { backupSearch, conditions, statuses } from './search'
import './backups.css'

interface Params {
  q?: string
  status?: string[]
  condition?: string[]
  bin?: string[]
  pinned?: string[]
  client?: string[]
  task?: string[]
  node?: string[]
  origin?: string[]
  from?: string[]
  to?: string[]
  label?: string[]
  routine?: string[]
  sort: string
}

const listing: Listing<Backup, Params> = {
  noun: 'backups',
  fetch: (query) => unwrap(api.GET('/v1/backups', { params: { query } })),
  matches: (backup, p) =>
    matchesFilter(p.status, backup.status) &&
    matchesFilter(p.condition, backup.condition ?? '', ...(backup.flags ?? [])) &&
    matchesFilter(p.bin, String(Boolean(backup.bin_until))) &&
    matchesFilter(p.pinned, String(backup.pinned)) &&
    matchesFilter(p.client, backup.client, backup.client_id ?? '') &&
    matchesFilter(p.task, backup.task, backup.task_id ?? '') &&
    matchesFilter(p.node, backup.node) &&
    matchesFilter(p.origin, backup.origin) &&
    hasText(p.q, backup.id, backup.task, backup.client, backup.node),
  mayMoveRow: (a, b) =>
    a.status !== b.status || a.condition_text !== b.condition_text || a.node !== b.node || a.bin_until !== b.bin_until,
  // The event stream does not report the end of runs that a SEP sesam server started itself.
  pollInterval: (rows) => (rows.some((backup) => isRemote(backup) && isActive(backup.status)) ? 5000 : false),
}

const pinChoices = [
  { value: 'true', label: 'Pinned' },
  { value: 'false', label: 'Not pinned' },
]

const inBin = { value: 'bin', label: 'In the bin' }

/** The bin is a filter of its own in the API, so choosing it replaces the statuses, and the reverse. */
function statusSearch(values: string[], wasBin: boolean) {
  if (values.includes(inBin.value) && !wasBin) return { status: [], bin: ['true' as const] }
  return { status: statuses.filter((s) => values.includes(s)), bin: [] }
}

/** Lists all backups. */
export function BackupsPage() {
  const [search, setSearch] = useSearchState(backupSearch)
  const { q, status, condition, bin, pinned, client, task, node, origin, from, to, sort } = search
  const label = useLabelsOf(search)
  const filtered =
    q + from + to !== '' ||
    [status, condition, bin, pinned, client, task, node, origin, label].some((values) => values.length > 0)
  const { routine, routineNote } = useRoutineFilter(filtered)
  const params = useMemo(
    () => ({
      q: q || undefined,
      status,
      condition,
      bin,
      pinned,
      client,
      task,
      node,
      origin,
      label,
      routine,
      ...dayRange(from, to),
      sort,
    }),
    [q, status, condition, bin, pinned, client, task, node, origin, label, routine, from, to, sort],
  )
  const list = useList(listing, params)
  const navigate = useNavigate()
  const selection = useSelection('backups', list)
  const [deleting, setDeleting] = useState<Backup[]>([])
  const [cancelling, setCancelling] = useState<Backup[]>([])
  const cannotRun = useDisabledReason('backups:run')
  const cannotDelete = useDisabledReason('backups:delete')
  const stats = useStats().data
  const clear = () =>
    setSearch({
      q: '',
      label: [],
      status: [],
      condition: [],
      bin: [],
      pinned: [],
      client: [],
      task: [],
      node: [],
      origin: [],
      from: '',
      to: '',
    })
  const chosen = selection.rows
  const activeBackups = chosen.filter((backup) => isActive(backup.status))
  const finished = chosen.filter((backup) => !isActive(backup.status) && backup.status !== 'deleted')
  const repeatableBackups = toRepeat(chosen)
  const running = stats?.backups.running ?? 0
  const liveText = useLiveText() + routineNote

  return (
    <Page
      title="Backups"
      note={running > 0 ? `${count(running)} running · ${liveText}` : capitalise(liveText)}
      actions={
        <Action
          variant="filled"
          leftSection={<IconPlus size={16} />}
          onClick={() => setSearch({ run: noTaskSelected }, { push: true })}
          disabledReason={cannotRun}
        >
          Run backup
        </Action>
      }
      fullHeight
    >
      <SimulationNote />
      <div className="card card-fills">
        <FilterBar
          hint="Task, client, node or ID"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="Status"
            values={[...status, ...bin.map(() => inBin.value)]}
            choices={[
              ...statuses.map((value) => ({
                value,
                label: lookOf(runStates, value).word,
                count: stats && (stats.backups.by_status[value] ?? 0),
              })),
              inBin,
            ]}
            onChange={(values) => setSearch(statusSearch(values, bin.length > 0))}
          />
          <Filter
            name="Condition"
            values={condition}
            choices={conditions.map((value) => ({ value, label: conditionWord(value) }))}
            onChange={(values) => setSearch({ condition: values })}
          />
          <Filter
            name="Pin"
            values={pinned}
            choices={pinChoices}
            onChange={(values) => setSearch({ pinned: values as typeof pinned })}
          />
          <Filter
            name="Task"
            values={task}
            choices={useTaskNames('all')}
            onChange={(values) => setSearch({ task: values })}
          />
          <Filter
            name="Client"
            values={client}
            choices={useClientNames('all')}
            onChange={(values) => setSearch({ client: values })}
          />
          <Filter
            name="Node"
            values={node}
            choices={useNodeNames()}
            onChange={(values) => setSearch({ node: values })}
          />
          <LabelFilter values={search.label} onChange={setSearch} />
          <OriginFilter values={origin} onChange={setSearch} />
          <DayFilter from={from} to={to} onChange={setSearch} />
        </FilterBar>
        <DataGrid
          noun="backup"
          list={list}
          columns={backupColumns}
          card={(backup) => <BackupCard backup={backup} />}
          nameOf={(backup) => `${titleOf(backup)} ${backup.id}`}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selection={selection}
          isReadOnly={isRemote}
          onOpen={(backup) => void navigate({ to: '/backups/$id', params: { id: backup.id } })}
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty
              title="No backups yet"
              action="Run backup"
              onAction={() => setSearch({ run: noTaskSelected }, { push: true })}
              disabledReason={cannotRun}
            >
              A backup is one run of a task with the data that it stored.
            </Empty>
          }
        />
        <BulkBar selection={selection}>
          <BulkAction only={activeBackups} onClick={() => setCancelling(activeBackups)} disabledReason={cannotRun}>
            Cancel
          </BulkAction>
          <BulkAction
            only={repeatableBackups}
            send={() => runAgain(repeatableBackups).then(selection.select)}
            disabledReason={cannotRun}
          >
            Run again
          </BulkAction>
          <BinActions chosen={chosen} onDone={selection.clear} />
          <BulkAction danger only={finished} onClick={() => setDeleting(finished)} disabledReason={cannotDelete}>
            Delete
          </BulkAction>
        </BulkBar>
      </div>
      <RunDialog task={search.run} onClose={() => setSearch({ run: '' }, { push: true })} />
      <DeleteDialog backups={deleting} onClose={() => setDeleting([])} onDone={selection.select} />
      <CancelDialog backups={cancelling} onClose={() => setCancelling([])} onDone={selection.select} />
    </Page>
  )
}
