import { type Backup } from '../../api/types'
import { type Named } from '../../components/change/sendEach'
import { dateOf, titleOf } from '../../components/runs/run'

/** Names a backup in messages and confirmations: "web-1-etc, 23 Nov, 01:00". */
export function namedBackup(backup: Backup): Named {
  return { id: backup.id, name: `${titleOf(backup)}, ${dateOf(backup)}` }
}
