import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import type { Client, ClientProtection } from '../../api/types'
import { Ago } from '../page/Ago'
import { newObject } from '../page/search'
import { isRemote } from '../sesam/origin'
import { isFine } from '../status/states'
import { Remedy } from './Remedy'

/** The worst protected clients, and the numbers of all clients by status. */
export function useProtection(origin: string[] = []) {
  const query = { origin, limit: 100 }
  return useQuery({
    queryKey: keys.top('protection', query),
    queryFn: () => unwrap(api.GET('/v1/protection', { params: { query } })),
    refetchInterval: 30_000,
    enabled: useRight('backups:read'),
  })
}

/** Returns the protection of the client of that name at one origin. */
export function useProtectionOf({ name, origin }: Pick<Client, 'name' | 'origin'>): ClientProtection | undefined {
  const query = { q: name, origin: [origin], limit: 1000 } // other names may contain this one
  const found = useQuery({
    queryKey: keys.top('protection', query),
    queryFn: () => unwrap(api.GET('/v1/protection', { params: { query } })),
    enabled: useRight('backups:read'),
  })
  return found.data?.items.find((row) => row.client === name)
}

/** Says what is wrong with a client. A failed backup is named even while older ones still protect it. */
export function problemText({ reason, failure }: ClientProtection): string {
  const problem = reason?.replace(/ If that is right, run bcm backup accept \S+/, '') // the console has a button
  return problem || (failure ? `The last backup of ${failure.task} failed: ${failure.error}` : '')
}

/** The newest good backup of a client, and a link to the last one if that has failed. */
export function LastBackup({ row: { newest_backup_at: newest, failure } }: { row: ClientProtection }) {
  return (
    <span className="last-backup">
      {newest ? <Ago at={newest} /> : <span className="cell-muted">never</span>}
      {failure?.backup === '' && (
        <span className="cell-error">
          failed <Ago at={failure.at} />
        </span>
      )}
      {failure?.backup && (
        <Link
          to="/backups/$id"
          params={{ id: failure.backup }}
          title={`${failure.task}: ${failure.error}`}
          onClick={(event) => event.stopPropagation()}
        >
          failed <Ago at={failure.at} />
        </Link>
      )}
    </span>
  )
}

/** Runs the first task of a client that needs a new backup, or leads to the form for a missing task or a full quota. */
export function NextStep({ row, otherwise = null }: { row: ClientProtection; otherwise?: ReactNode }) {
  const canCreate = useRight('data:write')
  if (row.tasks.length === 0 && !isFine(row.status)) {
    if (!canCreate || isRemote(row)) return otherwise
    return (
      <Link to="/tasks" search={{ edit: newObject, of: row.client }} onClick={(event) => event.stopPropagation()}>
        Create task
      </Link>
    )
  }
  if (row.over_quota) {
    if (!canCreate) return otherwise
    const search = { repository: row.over_quota, edit: 'quota' }
    return (
      <Link to="/repositories" search={search} onClick={(event) => event.stopPropagation()}>
        Raise the quota
      </Link>
    )
  }
  const suspicious = row.tasks.find((task) => task.suspicious_backup)?.suspicious_backup
  if (suspicious && row.status === 'at_risk') {
    return (
      <Link to="/backups/$id" params={{ id: suspicious }} onClick={(event) => event.stopPropagation()}>
        Review backup
      </Link>
    )
  }
  const refOfTask = (name: string) => (isRemote(row) && row.tasks.find(({ task }) => task === name)?.id) || name
  const stopped = row.missing?.find(({ code }) => code === 'schedule')?.task
  if (stopped && !row.failure) {
    return (
      <Link to="/tasks" search={{ task: refOfTask(stopped) }} onClick={(event) => event.stopPropagation()}>
        Show task
      </Link>
    )
  }
  const unreachable = row.missing?.some(({ code }) => code === 'reachable_copy') // a new backup would only wait
  const task = row.failure ?? row.tasks.find(({ status }) => !isFine(status))
  if (!task || unreachable || row.status === 'at_risk') return otherwise
  const action = {
    label: 'Run task',
    method: 'POST',
    path: '/v1/backups',
    body: { task: refOfTask(task.task) },
    right: 'backups:run',
  }
  return <Remedy action={action} about={task.task} size="compact-sm" />
}
