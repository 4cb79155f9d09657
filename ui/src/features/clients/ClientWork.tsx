import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Client, Task } from '../../api/types'
import { useProtectionOf } from '../../components/alerts/protection'
import { Ago } from '../../components/page/Ago'
import { Card } from '../../components/page/Card'
import { Rows } from '../../components/page/Rows'
import { newObject } from '../../components/page/search'
import { Result, RunBadge } from '../../components/runs/BackupView'
import { useNewestBackup } from '../../components/runs/newest'
import { dateOf, titleOf } from '../../components/runs/run'
import { isRemote, qualifiedName, refOf } from '../../components/sesam/origin'
import { useCannotChange } from '../../components/sesam/servers'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates } from '../../components/status/states'
import { dateAndMinute } from '../../text/format'
import { retentionText } from '../../text/retention'
import { sourceText } from '../../text/source'

/** Returns the filter of a list for what belongs to a client, and not to its namesakes on SEP sesam servers. */
function filterOf(client: Client) {
  return { client: [isRemote(client) ? client.name : client.id], origin: [client.origin] }
}

function useTasksOf(client: Client) {
  const query = { ...filterOf(client), sort: 'name', limit: 1000 }
  return useQuery({
    queryKey: keys.top('tasks', query),
    queryFn: () => unwrap(api.GET('/v1/tasks', { params: { query } })),
  })
}

/** Returns all origins that may have backups of a client. */
function originsOf({ move, origin }: Client): string[] {
  return move ? [move.to, ...move.former] : [origin]
}

function useBackupsOf(client: Client) {
  const query = { ...filterOf(client), origin: originsOf(client), sort: '-created_at', limit: 5 }
  return useQuery({
    queryKey: keys.top('backups', query),
    queryFn: () => unwrap(api.GET('/v1/backups', { params: { query } })),
  })
}

/** Leads to the dialog that runs a task of the client. */
export function BackUpButton({ client }: { client: Client }) {
  const task = useTasksOf(client).data?.items[0]
  if (!task) return null

  const search = { run: task.id, client: client.name }
  return <Button renderRoot={(props) => <Link to="/backups" search={search} {...props} />}>Back up now…</Button>
}

/** Leads to the files of the client's newest usable backup. */
export function RestoreButton({ client }: { client: Client }) {
  const { backup, passedOver } = useNewestBackup(filterOf(client))
  if (!backup || backup.lost) return null

  const link = { params: { id: backup.id }, search: { instead: passedOver?.id } }
  return <Button renderRoot={(props) => <Link to="/backups/$id/browse" {...link} {...props} />}>Restore…</Button>
}

/** Lists the tasks of a client. */
export function TasksCard({ client }: { client: Client }) {
  const canCreate = !useCannotChange(client.origin) && !client.lost
  const tasks = useTasksOf(client)
  const create = (
    <Link to="/tasks" search={{ edit: newObject, of: qualifiedName(client) }}>
      Create task
    </Link>
  )

  return (
    <Card title="Tasks" action={canCreate && create}>
      <Rows list={tasks} empty="No tasks. This client is not backed up.">
        {(task) => (
          <>
            <Link to="/tasks" search={{ task: refOf(task) }} className="plain-link">
              {task.name}
            </Link>
            <span className="cell-muted">
              {task.enabled ? task.schedule || 'manual' : 'disabled'}
              {task.next_at && `, next on ${dateAndMinute(Date.parse(task.next_at))}`}
            </span>
            {isRemote(task) ? (
              <TaskVerdict client={client} task={task} />
            ) : (
              <span>
                <span className="cell-mono">{sourceText(task.source)}</span>
                <p className="cell-muted">Keeps {retentionText(task.retention)}</p>
              </span>
            )}
          </>
        )}
      </Rows>
    </Card>
  )
}

function TaskVerdict({ client, task }: { client: Client; task: Task }) {
  const verdict = useProtectionOf(client)?.tasks.find(({ id }) => id === task.id)

  return (
    <span>
      <StateBadge look={lookOf(protectionStates, verdict?.status)} />{' '}
      {verdict?.backed_up_at && (
        <span className="cell-muted">
          backed up <Ago at={verdict.backed_up_at} />
        </span>
      )}
    </span>
  )
}

/** Lists the newest backups of a client. */
export function BackupsCard({ client }: { client: Client }) {
  const backups = useBackupsOf(client)
  const all = (
    <Link to="/backups" search={{ client: client.name, origin: originsOf(client) }}>
      Show all
    </Link>
  )

  return (
    <Card title="Backups" action={all}>
      <Rows
        list={backups}
        empty={isRemote(client) ? 'None among the newest results of its server.' : 'No backups yet.'}
      >
        {(backup) => (
          <>
            <span>
              <Link to="/backups/$id" params={{ id: backup.id }} className="plain-link">
                {dateOf(backup)}
              </Link>{' '}
              <span className="cell-muted">
                {titleOf(backup)}
                {client.move && ` on ${backup.origin}`}
              </span>
            </span>
            <RunBadge backup={backup} />
            <Result backup={backup} />
          </>
        )}
      </Rows>
    </Card>
  )
}
