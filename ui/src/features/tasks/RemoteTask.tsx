import { Link } from '@tanstack/react-router'
import { useDisabledReason } from '../../api/session'
import type { Task } from '../../api/types'
import { useProtectionOf } from '../../components/alerts/protection'
import { Action } from '../../components/page/Action'
import { Details } from '../../components/page/Details'
import { enableTasks, runTasks } from '../../components/runs/tasks'
import { OriginNote, originFacts } from '../../components/sesam/OriginView'
import { useCannotChange } from '../../components/sesam/servers'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates } from '../../components/status/states'
import { durationText } from '../../text/durations'
import { LastResult, NextRun } from './columns'
import { eventText } from './remoteDraft'

interface Props {
  task: Task
  onEdit: (task: Task) => void
  onRemove: (task: Task) => void
}

/** Details of a task on a SEP sesam server. Only its maximum backup age belongs to the cluster. */
export function RemoteTask({ task, onEdit, onRemove }: Props) {
  const cannotRun = useDisabledReason('backups:run')
  const cannotWrite = useDisabledReason('data:write')
  const cannotChange = useCannotChange(task.origin)
  const client = useProtectionOf({ name: task.client, origin: task.origin })
  const verdict = client?.tasks.find(({ id }) => id === task.id)
  const gap = client?.missing?.find((one) => one.task === task.name)
  const clientLink = client && (
    <Link to="/clients/$client" params={{ client: client.id }} className="plain-link">
      {task.client}
    </Link>
  )

  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action variant="filled" send={() => runTasks([task])} disabledReason={cannotRun}>
          Run now
        </Action>
        <Action onClick={() => onEdit(task)} disabledReason={cannotWrite}>
          Edit
        </Action>
        <Action send={() => enableTasks([task], !task.enabled)} disabledReason={cannotChange}>
          {task.enabled ? 'Disable' : 'Enable'}
        </Action>
        <Action variant="subtle" color="danger" onClick={() => onRemove(task)} disabledReason={cannotChange}>
          Remove…
        </Action>
        <Link to="/backups" search={{ task: task.name, origin: task.origin }} className="drawer-link">
          Backups
        </Link>
      </div>
      {gap && <p className="drawer-reason">{gap.reason}</p>}
      <OriginNote row={task} writable={!cannotChange} />
      <Details
        rows={[
          ['Protection', <StateBadge key="protection" look={lookOf(protectionStates, verdict?.status)} />],
          ['Last result', <LastResult key="last" task={task} link />],
          ['Next run', <NextRun key="next" task={task} />],
          ['Client', clientLink ?? task.client],
          ['Source', <code key="source">{task.source.paths?.join(', ') || '–'}</code>],
          ['Events', task.events?.map((event, at) => <p key={at}>{eventText(event)}</p>) ?? task.schedule ?? 'none'],
          ['Maximum backup age', durationText(task.max_age) || 'from the schedule'],
          ...originFacts(task),
        ]}
      />
    </div>
  )
}
