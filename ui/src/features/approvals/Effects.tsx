import type { Approval } from '../../api/types'
import { dateTime } from '../../text/format'

const maxBackups = 10

/** Lists all values that a request would change, and the backups that it would take away. */
export function Effects({ approval }: { approval: Approval }) {
  const changes = approval.changes ?? []
  const backups = approval.backups ?? []
  if (changes.length === 0 && !approval.detail && backups.length === 0) return null

  return (
    <ul>
      {changes.map((change) => (
        <li key={change.field}>
          {change.field}: {change.old || 'none'} → {change.new || 'none'}
        </li>
      ))}
      {approval.detail && <li>{approval.detail}</li>}
      {backups.slice(0, maxBackups).map((backup) => (
        <li key={backup.id}>
          Affects the backup of {backup.task || backup.client} from {dateTime(backup.date)}
        </li>
      ))}
      {backups.length > maxBackups && <li>… and {backups.length - maxBackups} more</li>}
    </ul>
  )
}
