import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { api, unwrap } from '../../api/client'
import { objectQuery } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Task } from '../../api/types'
import { AccessList } from '../../components/access/AccessList'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { HistoryView } from '../../components/history/HistoryView'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { newObject } from '../../components/page/search'
import { DatabaseRestore } from '../../components/runs/DatabaseRestore'
import { NextRuns } from '../../components/runs/NextRuns'
import { readersText } from '../../components/runs/readers'
import { enableTasks, runTasks } from '../../components/runs/tasks'
import { isRemote } from '../../components/sesam/origin'
import { durationText } from '../../text/durations'
import { bytes, count, zoneName } from '../../text/format'
import { labelTexts } from '../../text/lines'
import { retentionText } from '../../text/retention'
import { sourceText } from '../../text/source'
import { LastResult, NextRun, SwitchBadge } from './columns'
import { RemoteTask } from './RemoteTask'
import { KeptList } from './RetentionPreview'

interface Props {
  /** Name or id; "" when the drawer is closed. */
  task: string
  onClose: () => void
  onEdit: (task: Task) => void
  onDuplicate: (task: Task) => void
  onRemove: (task: Task) => void
}

/** Drawer with the details of one task. */
export function TaskDrawer({ task, onClose, ...handlers }: Props) {
  const query = useTask(task)
  return (
    <DetailsDrawer
      name={task}
      query={query}
      size={520}
      onClose={onClose}
      title={(data) => (
        <>
          {data?.name ?? task} {data && <SwitchBadge task={data} />}
        </>
      )}
    >
      {(data) =>
        isRemote(data) ? (
          <RemoteTask key={data.id} task={data} {...handlers} />
        ) : (
          <Body key={data.id} task={data} {...handlers} />
        )
      }
    </DetailsDrawer>
  )
}

/** Returns a task by name or id. */
export function useTask(task: string) {
  return useQuery({
    ...objectQuery('tasks', task, (task) => unwrap(api.GET('/v1/tasks/{task}', { params: { path: { task } } }))),
    enabled: task !== '' && task !== newObject,
  })
}

function Body({ task, onEdit, onDuplicate, onRemove }: { task: Task } & Omit<Props, 'task' | 'onClose'>) {
  const cannotWrite = useDisabledReason('data:write')
  const cannotRun = useDisabledReason('backups:run')
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action variant="filled" send={() => runTasks([task])} disabledReason={cannotRun}>
          Run now
        </Action>
        <Action onClick={() => onEdit(task)} disabledReason={cannotWrite}>
          Edit
        </Action>
        <Action onClick={() => onDuplicate(task)} disabledReason={cannotWrite}>
          Duplicate
        </Action>
        <Action send={() => enableTasks([task], !task.enabled)} disabledReason={cannotWrite}>
          {task.enabled ? 'Disable' : 'Enable'}
        </Action>
        <Action variant="subtle" color="danger" onClick={() => onRemove(task)} disabledReason={cannotWrite}>
          Remove…
        </Action>
        <Link to="/backups" search={{ task: task.name, client: task.client }} className="drawer-link">
          Backups
        </Link>
      </div>
      <Details rows={facts(task)} />
      {task.covers && (
        <>
          <h2>Restore to a point in time</h2>
          <DatabaseRestore backup={task.name} client={task.client} reader={task.home?.node} spans={task.covers} />
        </>
      )}
      <h2>History</h2>
      <HistoryView of={{ task: task.id }} />
      {task.schedule && (
        <>
          <h2>Next runs</h2>
          <NextRuns schedule={task.schedule} count={3} />
        </>
      )}
      <h2>Retention preview</h2>
      <KeptList task={task.id} retention={task.retention} />
      <AccessList kind="tasks" object={task} right="backups:run" />
    </div>
  )
}

function facts(task: Task): [string, ReactNode][] {
  const rows: [string, ReactNode][] = [
    ['Last result', <LastResult key="last" task={task} link />],
    ['Next run', <NextRun key="next" task={task} />],
    [
      'Client',
      <Link key="client" to="/clients/$client" params={{ client: task.client }} className="plain-link">
        {task.client}
      </Link>,
    ],
    ['Source', <code key="source">{sourceText(task.source)}</code>],
  ]
  if (task.source.exclude?.length) rows.push(['Exclude', <code key="exclude">{task.source.exclude.join(', ')}</code>])
  if (task.source.one_file_system) rows.push(['Other file systems', 'excluded'])
  if (task.source.exclude_snapshots) rows.push(['Snapshots', 'excluded, like images and mounts of containers'])
  rows.push(
    [
      'Schedule',
      task.schedule ? (
        <Link key="schedule" to="/schedules" search={{ schedule: task.schedule }} className="plain-link">
          {task.schedule}
        </Link>
      ) : (
        'manual runs only'
      ),
    ],
    ['Retention', retentionText(task.retention)],
    ['Runs on', task.nodes.join(', ') || homeText(task.home)],
    ['Priority', String(task.priority)],
    [
      'Attempts',
      task.retry.attempts > 1
        ? `up to ${task.retry.attempts}, first retry after ${durationText(task.retry.pause || '1m')}, then doubling`
        : '1',
    ],
    ['Maximum runtime', durationText(task.max_runtime) || 'no limit'],
    ['Maximum backup age', durationText(task.max_age) || 'from the schedule'],
  )
  if (task.bandwidth.length > 0) {
    rows.push([
      'Bandwidth',
      task.bandwidth
        .map((b) => `${bytes(b.rate)}/s${b.from ? ` from ${b.from} to ${b.to} in ${zoneName(b.zone || 'UTC')}` : ''}`)
        .join(', '),
    ])
  }
  if (task.readers !== 1) rows.push(['Readers', readersText(task.readers)])
  if (task.max_reads > 0) rows.push(['Reads at once', `at most ${count(task.max_reads)}`])
  if (task.pre.length > 0) rows.push(['Pre-backup command', <code key="pre">{task.pre.join(' ')}</code>])
  if (task.post.length > 0) rows.push(['Post-backup command', <code key="post">{task.post.join(' ')}</code>])
  if (task.pre.length + task.post.length > 0) rows.push(['Time limit of each', durationText(task.command_timeout)])
  if (task.command_user) rows.push(['Commands run as', task.command_user])
  if (task.drill_check) rows.push(['Check of drills', <code key="check">{task.drill_check}</code>])
  if (task.drill_node) rows.push(['Drills run on', task.drill_node])
  if (task.drill_timeout) rows.push(['Time limit of the check', durationText(task.drill_timeout)])
  if (labelTexts(task).length > 0) rows.push(['Labels', labelTexts(task).join(', ')])
  rows.push(['Task ID', <Code key="id">{task.id}</Code>])
  return rows
}

function homeText(home: Task['home']) {
  if (!home) return 'chosen automatically'
  return home.shares
    ? `${home.node}, or any node that sees ${home.shares.join(' and ')}`
    : `the machine of ${home.node}`
}
