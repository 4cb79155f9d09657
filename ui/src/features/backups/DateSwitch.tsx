import { Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Backup } from '../../api/types'
import { dateOf } from '../../components/runs/run'
import { dateTime } from '../../text/format'

/** The newest backups that the switch offers. Older ones open from the list of backups. */
const maxDates = 500

/** Returns the options for some backups, newest first. Those of the same minute also show their seconds. */
export function dateOptions(backups: Backup[]): { value: string; label: string }[] {
  const timeOf = (backup: Backup) => backup.taken_at ?? backup.started_at ?? backup.created_at
  const minutes = backups.map(dateOf)

  return backups
    .map((backup, i) => {
      const sharesMinute = minutes.indexOf(minutes[i]!) !== minutes.lastIndexOf(minutes[i]!)
      const date = sharesMinute ? dateTime(timeOf(backup)) : minutes[i]!
      const doubt = backup.usable === false ? ' (not recommended)' : ''
      return { value: backup.id, label: date + doubt, at: Date.parse(timeOf(backup)) }
    })
    .sort((a, b) => b.at - a.at)
    .map(({ value, label }) => ({ value, label }))
}

/** Shows the same path in another backup of the task. */
export function DateSwitch({ backup, path }: { backup: Backup; path: string }) {
  const navigate = useNavigate()
  const query = {
    ...(backup.task ? { task: [backup.task] } : { client: [backup.client] }),
    origin: [backup.origin],
    status: ['succeeded', 'warning'],
    sort: '-started_at',
    limit: maxDates,
  }
  const found = useQuery({
    queryKey: keys.top('backups', query),
    queryFn: () => unwrap(api.GET('/v1/backups', { params: { query } })),
  })
  const others = found.data?.items.filter(({ id, task }) => id !== backup.id && task === backup.task) ?? []

  return (
    <Select
      className="date-switch"
      label="Backup of"
      data={dateOptions([backup, ...others])}
      value={backup.id}
      allowDeselect={false}
      onChange={(id) => id && void navigate({ to: '/backups/$id/browse', params: { id }, search: { path } })}
    />
  )
}
