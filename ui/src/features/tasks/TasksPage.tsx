import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, thenByName, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { useDisabledReason } from '../../api/session'
import type { Task } from '../../api/types'
import { RemoveDialog } from '../../components/dialog/RemoveDialog'
import { useClientNames, useScheduleNames } from '../../components/form/names'
import { IconPlus } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { LabelFilter, useLabelsOf } from '../../components/list/labels'
import { useSelection } from '../../components/list/useSelection'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { newObject } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { enableTasks, runTasks } from '../../components/runs/tasks'
import { OriginFilter, SimulationNote } from '../../components/sesam/OriginView'
import { isRemote, ownedByCluster, refOf } from '../../components/sesam/origin'
import { useManagedServers } from '../../components/sesam/servers'
import { labelTexts } from '../../text/lines'
import { BulkDialog } from './BulkDialog'
import { TaskCard, taskColumns } from './columns'
import { useLastBackupUpdates } from './hooks'
import { enabledValues, taskSearch } from './search'
import { TaskDrawer } from './TaskDrawer'
import { TaskFormDrawer } from './TaskForm'
import './tasks.css'

interface Params {
  q?: string
  enabled?: string[]
  client?: string[]
  schedule?: string[]
  label?: string[]
  origin?: string[]
  sort: string
}

const listing: Listing<Task, Params> = {
  noun: 'tasks',
  pollInterval: 60_000, // time alone changes the next runs
  fetch: (query) => unwrap(api.GET('/v1/tasks', { params: { query } })),
  matches: (task, p) =>
    matchesFilter(p.enabled, String(task.enabled)) &&
    matchesFilter(p.client, task.client) &&
    matchesFilter(p.schedule, task.schedule ?? '') &&
    matchesFilter(p.origin, task.origin) &&
    hasText(p.q, task.name, task.id, task.client, ...labelTexts(task)),
  mayMoveRow: (a, b) =>
    a.name !== b.name || a.enabled !== b.enabled || a.schedule !== b.schedule || a.priority !== b.priority,
}

/** Lists the tasks. */
export function TasksPage() {
  const [search, setSearch] = useSearchState(taskSearch)
  const { q, enabled, client, schedule, origin, sort } = search
  const label = useLabelsOf(search)
  const params = useMemo(
    () => ({ q: q || undefined, enabled, client, schedule, label, origin, sort: thenByName(sort) }),
    [q, enabled, client, schedule, label, origin, sort],
  )
  const list = useList(listing, params)
  const selection = useSelection('tasks', list)
  const [removing, setRemoving] = useState<Task[]>([])
  const [changing, setChanging] = useState<Task[]>([])
  const cannotWrite = useDisabledReason('data:write')
  const cannotRun = useDisabledReason('backups:run')
  useLastBackupUpdates()
  const liveText = useLiveText()
  const filtered = q !== '' || [enabled, client, schedule, label, origin].some((values) => values.length > 0)
  const clear = () => setSearch({ q: '', enabled: [], client: [], schedule: [], label: [], origin: [] })
  const chosen = selection.rows
  const managed = useManagedServers().map(({ name }) => name)
  const changeable = chosen.filter((task) => !isRemote(task) || managed.includes(task.origin))
  const own = ownedByCluster(chosen)
  const found = ownedByCluster(list.rows)
  const openCreateForm = () => setSearch({ edit: newObject, task: '' }, { push: true })

  return (
    <Page
      title="Tasks"
      note={`What to back up, when and for how long · ${liveText}`}
      actions={
        <>
          {filtered && found.length > 1 && list.rows.length === list.total && (
            <Action onClick={() => setChanging(found)} disabledReason={cannotWrite}>
              Change these {found.length}…
            </Action>
          )}
          <Action
            variant="filled"
            leftSection={<IconPlus size={16} />}
            onClick={openCreateForm}
            disabledReason={cannotWrite}
          >
            Create task
          </Action>
        </>
      }
      fullHeight
    >
      <SimulationNote />
      <div className="card card-fills">
        <FilterBar
          hint="Name, client, label or ID"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="State"
            values={enabled}
            choices={enabledValues.map((value) => ({ value, label: value === 'true' ? 'Enabled' : 'Disabled' }))}
            onChange={(values) => setSearch({ enabled: enabledValues.filter((s) => values.includes(s)) })}
          />
          <Filter
            name="Client"
            values={client}
            choices={useClientNames('all')}
            onChange={(values) => setSearch({ client: values })}
          />
          <Filter
            name="Schedule"
            values={schedule}
            choices={useScheduleNames()}
            onChange={(values) => setSearch({ schedule: values })}
          />
          <LabelFilter values={search.label} onChange={setSearch} />
          <OriginFilter values={origin} onChange={setSearch} />
        </FilterBar>
        <DataGrid
          noun="task"
          list={list}
          columns={taskColumns}
          card={(task) => <TaskCard task={task} />}
          nameOf={(task) => task.name}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selection={selection}
          onOpen={(task) => setSearch({ task: refOf(task) }, { push: true })}
          openedId={list.rows.find((task) => refOf(task) === search.task || task.id === search.task)?.id}
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty title="No tasks yet" action="Create task" onAction={openCreateForm} disabledReason={cannotWrite}>
              A task defines what to back up from a client, when to run and how long to keep the backups.
            </Empty>
          }
        />
        <BulkBar selection={selection}>
          <BulkAction send={() => runTasks(chosen).then(selection.select)} disabledReason={cannotRun}>
            Run now
          </BulkAction>
          <BulkAction only={own} onClick={() => setChanging(own)} disabledReason={cannotWrite}>
            Change…
          </BulkAction>
          <BulkAction
            only={changeable}
            send={() => enableTasks(changeable, true).then(selection.select)}
            disabledReason={cannotWrite}
          >
            Enable
          </BulkAction>
          <BulkAction
            only={changeable}
            send={() => enableTasks(changeable, false).then(selection.select)}
            disabledReason={cannotWrite}
          >
            Disable
          </BulkAction>
          <BulkAction danger only={changeable} onClick={() => setRemoving(changeable)} disabledReason={cannotWrite}>
            Remove
          </BulkAction>
        </BulkBar>
      </div>
      <TaskDrawer
        task={search.edit === '' ? search.task : ''}
        onClose={() => setSearch({ task: '' }, { push: true })}
        onEdit={(task) => setSearch({ edit: refOf(task) }, { push: true })}
        onDuplicate={(task) => setSearch({ edit: newObject, like: task.name }, { push: true })}
        onRemove={(task) => {
          setRemoving([task])
          setSearch({ task: '' }) // the drawer must not request a removed task
        }}
      />
      <TaskFormDrawer
        task={search.edit}
        client={search.of}
        like={search.like}
        onClose={(name) => setSearch({ edit: '', of: '', like: '', task: name ?? search.task }, { push: true })}
      />
      <BulkDialog tasks={changing} onClose={() => setChanging([])} />
      <RemoveDialog
        singularNoun="task"
        objects={removing}
        remove={(task) => unwrap(api.DELETE('/v1/tasks/{task}', { params: { path: { task } } }))}
        onClose={() => setRemoving([])}
        onDone={selection.select}
      >
        {removing.some(isRemote) && <p>A server’s task is removed there. If it has savesets, it is only disabled.</p>}
        {!removing.every(isRemote) && (
          <>
            <p>The task stops running. Its existing backups are kept, and retention no longer deletes them.</p>
            <p>To restore or delete them, search for the name of the task on the Backups page.</p>
          </>
        )}
      </RemoveDialog>
    </Page>
  )
}
