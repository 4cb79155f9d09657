import { type UseQueryResult, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import type { Client, Page } from '../../api/types'
import { Ago } from '../../components/page/Ago'
import { Card } from '../../components/page/Card'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { newObject } from '../../components/page/search'
import { Result, RunBadge } from '../../components/runs/BackupView'
import { titleOf } from '../../components/runs/run'
import { isRemote, refOf } from '../../components/sesam/origin'
import { count } from '../../text/format'
import { sourceText } from '../../text/source'

/** Returns the filter of a list for what belongs to a client, and not to its namesakes on SEP sesam servers. */
function filterOf(client: Client) {
  return { client: [isRemote(client) ? client.name : client.id], origin: [client.origin] }
}

/** Lists the tasks of a client. */
export function TasksCard({ client }: { client: Client }) {
  const canCreate = useRight('data:write') && !isRemote(client)
  const query = { ...filterOf(client), sort: 'name', limit: 50 }
  const tasks = useQuery({
    queryKey: keys.top('tasks', query),
    queryFn: () => unwrap(api.GET('/v1/tasks', { params: { query } })),
  })
  const create = (
    <Link to="/tasks" search={{ edit: newObject, of: client.name }}>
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
            <span className="cell-muted">{task.enabled ? task.schedule || 'manual' : 'disabled'}</span>
            <span className="cell-mono">{sourceText(task.source)}</span>
          </>
        )}
      </Rows>
    </Card>
  )
}

/** Lists the newest backups of a client. */
export function BackupsCard({ client }: { client: Client }) {
  const query = { ...filterOf(client), sort: '-created_at', limit: 5 }
  const backups = useQuery({
    queryKey: keys.top('backups', query),
    queryFn: () => unwrap(api.GET('/v1/backups', { params: { query } })),
  })
  const all = (
    <Link to="/backups" search={{ client: client.name, origin: client.origin }}>
      Show all
    </Link>
  )

  return (
    <Card title="Backups" action={all}>
      <Rows list={backups} empty="No backups yet.">
        {(backup) => (
          <>
            <span>
              <Link to="/backups/$id" params={{ id: backup.id }} className="plain-link">
                {titleOf(backup)}
              </Link>{' '}
              <Ago at={backup.created_at} />
            </span>
            <RunBadge backup={backup} />
            <Result backup={backup} />
          </>
        )}
      </Rows>
    </Card>
  )
}

interface RowsProps<T> {
  list: UseQueryResult<Page<T>>
  empty: string
  children: (item: T) => ReactNode
}

function Rows<T extends { id: string }>({ list: { data, error, refetch }, empty, children }: RowsProps<T>) {
  if (error) return <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />
  if (!data) return <p className="cell-muted">Loading…</p>
  if (data.total === 0) return <p className="cell-muted">{empty}</p>

  return (
    <>
      <ul className="rows client-rows">
        {data.items.map((item) => (
          <li key={item.id}>{children(item)}</li>
        ))}
      </ul>
      {data.total > data.items.length && <p className="cell-muted">and {count(data.total - data.items.length)} more</p>}
    </>
  )
}
