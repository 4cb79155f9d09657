import type { Approval, Schemas } from '../api/types'
import { plural } from './format'

type Deletions = Schemas['Deletion'][]

/** Returns the total, such as "26 backups now, and 2 later". when says when the first ones go. */
export function deletedBackups(deletes: Deletions, when = ''): string {
  const first = deletes.reduce((sum, { backups }) => sum + backups, 0)
  const later = deletes.reduce((sum, deletion) => sum + (deletion.later ?? 0), 0)
  if (first === 0) return `${plural(later, 'backup')} later`
  return plural(first, 'backup') + when + (later > 0 ? `, and ${later} later` : '')
}

/** Returns why a change needs approval, and how many backups it deletes. */
export function approvalReason({ reason, deletes }: Pick<Approval, 'reason' | 'deletes'>): string {
  return deletes?.length ? `${reason}, which deletes ${deletedBackups(deletes)}` : reason
}
