import type { Approval, Schemas } from '../api/types'
import { plural } from './format'

type Deletions = Schemas['Deletion'][]

/** Returns the total, such as "26 backups". */
export function deletedBackups(deletes: Deletions): string {
  const total = deletes.reduce((sum, { backups }) => sum + backups, 0)
  return plural(total, 'backup')
}

/** Returns why a change needs approval, and how many backups it deletes. */
export function approvalReason({ reason, deletes }: Pick<Approval, 'reason' | 'deletes'>): string {
  return deletes?.length ? `${reason}, which deletes ${deletedBackups(deletes)}` : reason
}
