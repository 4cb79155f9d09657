import { Link } from '@tanstack/react-router'
import type { Task } from '../../api/types'
import { IconTasks } from '../../components/icons'
import type { Column } from '../../components/list/column'
import { ownersLabelColumn } from '../../components/list/labels'
import { Ago } from '../../components/page/Ago'
import { keptOnServer, NameCell, OriginMark } from '../../components/sesam/OriginView'
import { isRemote } from '../../components/sesam/origin'
import { StateBadge } from '../../components/status/StateBadge'
import { backupLook, lookOf, runStates, switchStates } from '../../components/status/states'
import { retentionText } from '../../text/retention'
import { sourceText } from '../../text/source'
import { useLastBackup, useNextRun } from './hooks'

const emptyCell = <span className="cell-muted">–</span>

export function SwitchBadge({ task }: { task: Task }) {
  return <StateBadge look={task.enabled ? switchStates.enabled : switchStates.disabled} />
}

/** The result of a task's latest backup, optionally with a link to it. */
export function LastResult({ task, link }: { task: Task; link?: boolean }) {
  const backup = useLastBackup(task)
  if (backup === undefined && !task.last_run) return null
  if (!backup && !task.last_run) return <span className="cell-muted">{isRemote(task) ? 'no result' : 'never run'}</span>

  const look = backup ? backupLook(backup) : lookOf(runStates, task.last_run?.status)
  const badge = (
    <>
      <StateBadge look={look} title={backup?.error || undefined} />{' '}
      <span className="cell-muted cell-number">
        <Ago at={backup?.finished_at ?? backup?.created_at ?? task.last_run?.at} />
      </span>
    </>
  )
  if (!link || !backup) return badge
  return (
    <Link to="/backups/$id" params={{ id: backup.id }} className="quiet-link">
      {badge}
    </Link>
  )
}

export function NextRun({ task }: { task: Task }) {
  const at = useNextRun(task)
  if (!task.schedule) return <span className="cell-muted">manual</span>
  return at ? <Ago at={at} /> : emptyCell
}

/** The columns of the list of tasks. */
export const taskColumns: Column<Task>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(170px, 2.4fr)',
    sort: 'name',
    cell: (task) => <NameCell icon={IconTasks} row={task} />,
  },
  { id: 'enabled', title: 'State', width: '96px', sort: 'enabled', cell: (task) => <SwitchBadge task={task} /> },
  { id: 'last', title: 'Last result', essential: true, width: '200px', cell: (task) => <LastResult task={task} /> },
  { id: 'next', title: 'Next run', essential: true, width: '92px', cell: (task) => <NextRun task={task} /> },
  { id: 'client', title: 'Client', width: 'minmax(130px, 1fr)', sort: 'client', cell: (task) => task.client },
  ownersLabelColumn,
  {
    id: 'source',
    title: 'Source',
    width: 'minmax(130px, 1.2fr)',
    cell: (task) =>
      isRemote(task) && !task.source.paths?.length ? (
        keptOnServer
      ) : (
        <span className="cell-mono">{sourceText(task.source)}</span>
      ),
  },
  {
    id: 'schedule',
    title: 'Schedule',
    width: 'minmax(90px, 0.8fr)',
    sort: 'schedule',
    cell: (task) => task.schedule ?? emptyCell,
  },
  {
    id: 'retention',
    title: 'Retention',
    width: 'minmax(110px, 1.1fr)',
    cell: (task) =>
      isRemote(task) ? keptOnServer : <span className="cell-muted">{retentionText(task.retention)}</span>,
  },
]

/** Card layout for narrow screens. */
export function TaskCard({ task }: { task: Task }) {
  return (
    <>
      <span className="card-name">
        {task.name} <OriginMark row={task} />
      </span>
      <span>
        <SwitchBadge task={task} />
      </span>
      <span className="card-note">
        <LastResult task={task} />
      </span>
      <span className="card-side">
        <NextRun task={task} />
      </span>
    </>
  )
}
