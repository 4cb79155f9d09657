import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason, useRight } from '../../api/session'
import type { Backup } from '../../api/types'
import { Action } from '../../components/page/Action'
import { newObject } from '../../components/page/search'
import { isStored, progressText, titleOf, waitText } from '../../components/runs/run'
import { runTasks } from '../../components/runs/tasks'
import { StateBadge } from '../../components/status/StateBadge'
import { backupLook } from '../../components/status/states'
import { bytes, plural } from '../../text/format'

/** Offers the first backup of a machine that has just joined, and shows the backups that began since a time. */
export function FirstBackup({ client, since }: { client: string; since: string }) {
  const query = { client: [client], origin: ['cluster'], from: [since], sort: '-created_at', limit: 5 }
  const backups = useQuery({
    queryKey: keys.top('backups', query),
    queryFn: () => unwrap(api.GET('/v1/backups', { params: { query } })),
    enabled: useRight('backups:read'),
  }).data?.items

  return (
    <>
      {backups?.length ? (
        <ul className="rows" aria-label="First backups">
          {backups.map((backup) => (
            <li key={backup.id}>
              <Link to="/backups/$id" params={{ id: backup.id }} className="plain-link">
                {titleOf(backup)}
              </Link>
              <StateBadge look={backupLook(backup)} />
              <span className="cell-muted">{resultText(backup)}</span>
            </li>
          ))}
        </ul>
      ) : (
        <StartFirstBackup client={client} />
      )}
      <p>
        <Link to="/clients/$client" params={{ client }}>
          Show the client {client}
        </Link>
      </p>
    </>
  )
}

function resultText(backup: Backup): string {
  if (isStored(backup.status)) return `${plural(backup.stats.files, 'file')}, ${bytes(backup.stats.bytes)}`

  return waitText(backup) ?? (backup.error || progressText(backup.progress))
}

/** Runs the enabled tasks of a client, or leads to the form for its first task. */
function StartFirstBackup({ client }: { client: string }) {
  const cannotRun = useDisabledReason('backups:run')

  const query = { client: [client], origin: ['cluster'], enabled: ['true'], sort: 'name', limit: 1000 }
  const tasks = useQuery({
    queryKey: keys.top('tasks', query),
    queryFn: () => unwrap(api.GET('/v1/tasks', { params: { query } })),
  }).data?.items

  if (!tasks) return null
  if (tasks.length === 0) {
    return (
      <p>
        No task backs it up yet.{' '}
        <Link to="/tasks" search={{ edit: newObject, of: client }}>
          Create task
        </Link>
      </p>
    )
  }

  const schedule = tasks.find((task) => task.schedule)?.schedule
  return (
    <>
      <p>
        Its agent has made no backup yet.{' '}
        {schedule ? `Start the first one now, or wait for the schedule ${schedule}.` : 'No schedule starts one.'}
      </p>
      <div className="drawer-actions">
        <Action variant="filled" send={() => runTasks(tasks)} disabledReason={cannotRun}>
          Start the first backup
        </Action>
      </div>
    </>
  )
}
