import { Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { allPages } from '../../api/list'
import type { Backup } from '../../api/types'
import { dateOf } from '../../components/runs/run'
import { dateTime } from '../../text/format'

const noTask = '-'

/** With more backups, the user types a part of the date. */
const maxOptions = 500

const timeOf = (backup: Backup) => backup.taken_at ?? backup.started_at ?? backup.created_at

/** Returns the options for some backups, newest first. Those of the same minute also show their seconds. */
export function dateOptions(backups: Backup[]): { value: string; label: string }[] {
  const byMinute = Map.groupBy(backups, dateOf)

  return backups
    .map((backup) => {
      const sharesMinute = byMinute.get(dateOf(backup))!.length > 1
      const date = sharesMinute ? dateTime(timeOf(backup)) : dateOf(backup)
      const doubt = backup.usable === false ? ' (not recommended)' : ''
      return { value: backup.id, label: date + doubt, at: Date.parse(timeOf(backup)) }
    })
    .sort((a, b) => b.at - a.at)
    .map(({ value, label }) => ({ value, label }))
}

/** Returns the backup that has the state at the time of another, or else the oldest. The newest one must be first. */
export function closestTo(backup: Backup, backups: Backup[]): Backup | undefined {
  const isEarlier = (other: Backup) => Date.parse(timeOf(other)) <= Date.parse(timeOf(backup))
  return backups.find((other) => isEarlier(other) && other.usable !== false) ?? backups.at(-1)
}

/** Leads to another date of the task, or to another task of the client. path is the folder on the client. */
export function DateSwitch({ backup, path }: { backup: Backup; path: string }) {
  const navigate = useNavigate()
  const filter = {
    client: [backup.client_id ?? backup.client],
    origin: [backup.origin],
    status: ['succeeded', 'warning'],
    sort: '-started_at',
  }
  const { data: stored = [] } = useQuery({
    queryKey: ['backups', 'dates', filter],
    queryFn: () => allPages((page) => unwrap(api.GET('/v1/backups', { params: { query: { ...filter, ...page } } }))),
  })

  const all = stored.some(({ id }) => id === backup.id) ? stored : [...stored, backup]
  const byTask = Map.groupBy(all, ({ task_id }) => task_id ?? noTask)
  const task = backup.task_id ?? noTask
  const open = (id: string | undefined, search = {}) =>
    id && void navigate({ to: '/backups/$id/browse', params: { id }, search })

  return (
    <div className="date-switches">
      {byTask.size > 1 && (
        <Select
          className="date-switch"
          label="Task"
          data={[...byTask].map(([value, [first]]) => ({ value, label: first!.task || 'No task' }))}
          value={task}
          onChange={(chosen) => open(closestTo(backup, byTask.get(chosen ?? task)!)?.id)}
        />
      )}
      <Select
        className="date-switch"
        label="Backup of"
        data={dateOptions(byTask.get(task)!)}
        value={backup.id}
        limit={maxOptions}
        searchable={all.length > maxOptions}
        onChange={(id) => open(id ?? undefined, { path })}
      />
    </div>
  )
}
