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

const maxNamed = 10
const shellWord = (text: string) => (/^[\w.-]+$/.test(text) ? text : `'${text.replaceAll("'", `'"'"'`)}'`)

/** Says how to get back the backups that a change deletes. */
export function undeleteAdvice(deletes: Deletions): string {
  const tasks = deletes.map(({ task }) => task)
  const more = tasks.length > maxNamed ? ` and ${tasks.length - maxNamed} more` : ''
  const which =
    tasks.length === 1 ? `${shellWord(tasks[0]!)}”` : `NAME” for ${tasks.slice(0, maxNamed).join(', ')}${more}`
  return `If that is a mistake, correct it, then run “bcm backup undelete --task ${which}.`
}
