import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { allPages } from '../../api/list'
import { asProblem } from '../../api/problem'
import { keys, objectQuery } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Schedule, Task } from '../../api/types'
import { AccessList } from '../../components/access/AccessList'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Code, Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { newObject } from '../../components/page/search'
import { NextRuns } from '../../components/runs/NextRuns'
import { runTasks } from '../../components/runs/tasks'
import { OriginNote, originFacts } from '../../components/sesam/OriginView'
import { isRemote, refOf } from '../../components/sesam/origin'
import { durationText } from '../../text/durations'
import { dateTime, plural } from '../../text/format'
import { changeSchedules } from './change'
import { missedText, ScheduleBadge } from './columns'
import { whenText } from './draft'
import { PauseDialog } from './PauseDialog'

interface Props {
  /** Name or id; "" when the drawer is closed. */
  schedule: string
  onClose: () => void
  onEdit: (schedule: Schedule) => void
  onRemove: (schedule: Schedule) => void
}

/** Returns a schedule by name or id. */
export function useSchedule(schedule: string) {
  return useQuery({
    ...objectQuery('schedules', schedule, (schedule) =>
      unwrap(api.GET('/v1/schedules/{schedule}', { params: { path: { schedule } } })),
    ),
    enabled: schedule !== '' && schedule !== newObject,
  })
}

/** Drawer with the details of one schedule. */
export function ScheduleDrawer({ schedule, onClose, onEdit, onRemove }: Props) {
  const query = useSchedule(schedule)
  return (
    <DetailsDrawer
      name={schedule}
      query={query}
      size={500}
      onClose={onClose}
      title={(data) => (
        <>
          {data?.name ?? schedule} {data && <ScheduleBadge schedule={data} />}
        </>
      )}
    >
      {(data) =>
        isRemote(data) ? (
          <RemoteDetails schedule={data} />
        ) : (
          <Body key={data.id} schedule={data} onEdit={onEdit} onRemove={onRemove} />
        )
      }
    </DetailsDrawer>
  )
}

/** Read-only details of a schedule on a SEP sesam server. */
function RemoteDetails({ schedule }: { schedule: Schedule }) {
  const tasks = useScheduleTasks(schedule)
  return (
    <div className="drawer">
      <OriginNote row={schedule} />
      <Details
        rows={[
          ['Next run', schedule.next_at ? <Ago key="next" at={schedule.next_at} /> : 'unknown'],
          ['When', whenText(schedule) || 'unknown'],
          ['Time zone', schedule.zone || '–'],
          ...originFacts(schedule),
        ]}
      />
      <h2>Tasks</h2>
      <Tasks query={tasks} />
    </div>
  )
}

const maxShown = 50

/** Returns the tasks of a schedule, on the same SEP sesam server if it belongs to one. */
function useScheduleTasks(schedule: Schedule) {
  const taskFilter = isRemote(schedule)
    ? { schedule: [schedule.name], origin: [schedule.origin] }
    : { schedule: [schedule.id] }
  return useQuery({
    queryKey: keys.top('tasks', taskFilter),
    queryFn: async () => ({
      items: await allPages((page) =>
        unwrap(api.GET('/v1/tasks', { params: { query: { ...taskFilter, ...page, sort: 'name' } } })),
      ),
    }),
  })
}

function Body({ schedule, onEdit, onRemove }: { schedule: Schedule } & Pick<Props, 'onEdit' | 'onRemove'>) {
  const cannotWrite = useDisabledReason('data:write')
  const cannotRun = useDisabledReason('backups:run')
  const [open, setOpen] = useState<'run' | 'pause'>()
  const tasks = useScheduleTasks(schedule)
  const enabledTasks = (tasks.data?.items ?? []).filter((task) => task.enabled)
  const close = () => setOpen(undefined)
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action
          variant="filled"
          onClick={() => setOpen('run')}
          disabledReason={cannotRun ?? (enabledTasks.length === 0 ? 'No enabled task uses this schedule.' : undefined)}
        >
          Run tasks now
        </Action>
        <Action onClick={() => onEdit(schedule)} disabledReason={cannotWrite}>
          Edit
        </Action>
        {schedule.paused ? (
          <Action send={() => changeSchedules([schedule], { paused: false }, 'resumed')} disabledReason={cannotWrite}>
            Resume
          </Action>
        ) : (
          <Action onClick={() => setOpen('pause')} disabledReason={cannotWrite}>
            Pause
          </Action>
        )}
        <Action
          send={() =>
            changeSchedules([schedule], { enabled: !schedule.enabled }, schedule.enabled ? 'disabled' : 'enabled')
          }
          disabledReason={cannotWrite}
        >
          {schedule.enabled ? 'Disable' : 'Enable'}
        </Action>
        <Action variant="subtle" color="danger" onClick={() => onRemove(schedule)} disabledReason={cannotWrite}>
          Remove…
        </Action>
      </div>
      {schedule.paused && (
        <p className="drawer-reason">
          Paused {schedule.paused_until ? `until ${dateTime(schedule.paused_until)}` : 'until resumed'}. Runs skipped
          during a pause are not caught up.
        </p>
      )}
      <Details rows={facts(schedule)} />
      <h2>Next runs</h2>
      <NextRuns schedule={schedule.id} />
      <h2>Tasks</h2>
      <Tasks query={tasks} />
      <AccessList kind="schedules" object={schedule} right="data:write" />
      <PauseDialog schedule={schedule} opened={open === 'pause'} onClose={close} />
      <RunAll tasks={enabledTasks} schedule={schedule.name} opened={open === 'run'} onClose={close} />
    </div>
  )
}

function Tasks({ query }: { query: ReturnType<typeof useScheduleTasks> }) {
  if (query.error) return <ErrorPanel problem={asProblem(query.error)} onRetry={() => void query.refetch()} />
  if (!query.data) return null
  const total = query.data.items.length
  const tasks = query.data.items.slice(0, maxShown)
  if (total === 0) return <p className="cell-muted">No tasks use this schedule.</p>
  return (
    <p className="links">
      {tasks.map((task) => (
        <Link
          key={task.id}
          to="/tasks"
          search={{ task: refOf(task) }}
          className={task.enabled ? 'plain-link' : 'plain-link cell-muted'}
        >
          {task.name}
        </Link>
      ))}
      {total > tasks.length && <span className="cell-muted">and {total - tasks.length} more</span>}
    </p>
  )
}

function RunAll({
  tasks,
  schedule,
  opened,
  onClose,
}: {
  tasks: Task[]
  schedule: string
  opened: boolean
  onClose: () => void
}) {
  return (
    <ConfirmTyped
      opened={opened}
      onClose={onClose}
      title={`Run the tasks of ${schedule} now?`}
      confirmLabel="Run"
      objects={tasks}
      onConfirm={() => runTasks(tasks)}
    >
      <p>
        {plural(tasks.length, 'enabled task')} of this schedule {tasks.length === 1 ? 'starts' : 'start'} immediately,
        in addition to the scheduled runs.
      </p>
    </ConfirmTyped>
  )
}

function facts(schedule: Schedule): [string, ReactNode][] {
  return [
    ['Next run', schedule.next_at ? <Ago key="next" at={schedule.next_at} /> : 'none'],
    ['When', whenText(schedule)],
    ...(schedule.cron ? [['Cron expression', <code key="cron">{schedule.cron}</code>] as [string, ReactNode]] : []),
    ['Time zone', schedule.zone],
    ['Window', schedule.window ? `starts up to ${durationText(schedule.window)} late` : 'no limit'],
    ['Spread starts over', durationText(schedule.jitter) || 'off'],
    ['Missed runs', missedText(schedule.missed)],
    ['Schedule ID', <Code key="id">{schedule.id}</Code>],
  ]
}
