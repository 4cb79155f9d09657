import { notifications } from '@mantine/notifications'
import { asProblem, Problem } from '../../api/problem'
import type { Schemas } from '../../api/types'
import { deletedBackups } from '../../text/deletions'

/** Shows a success message, unless it is empty. */
export function notifySuccess(message: string) {
  if (message) notifications.show({ message, color: 'accent', withBorder: true, className: 'passing-message' })
}

/** Says what the console waits for. Returns a function that ends the message. */
export function notifyBusy(message: string): () => void {
  const look = { color: 'accent', withBorder: true, className: 'passing-message' }
  const id = notifications.show({ ...look, message, loading: true, autoClose: false })
  return () => notifications.hide(id)
}

/** Says what a change deletes, if anything. The message stays until it is closed. */
export function notifyDeletions(deletes: Schemas['Deletion'][] | null | undefined) {
  if (!deletes?.length) return
  const title = `The retention deletes ${deletedBackups(deletes)}`
  const message = 'If that is a mistake, correct it. Then undelete them under Backups, with the status “In the bin”.'
  notifications.show({ title, message, color: 'danger', withBorder: true, autoClose: false })
}

function showLines(color: string, title: string, lines: string[]) {
  if (lines.length === 0) return
  const styles = { description: { whiteSpace: 'pre-line', maxHeight: 140, overflowY: 'auto' } } as const
  notifications.show({ title, message: lines.join('\n'), color, withBorder: true, autoClose: false, styles })
}

/** Shows a warning if there are lines. It stays until it is closed. */
export function notifyWarning(title: string, lines: string[]) {
  showLines('danger', title, lines)
}

/** Like notifyWarning, for changes that another user must grant. */
export function notifyWaiting(title: string, lines: string[]) {
  showLines('accent', title, lines)
}

/** Says why a change was not made, or that this is unknown. */
export function notifyProblem(problem: Problem) {
  if (problem.awaitsApproval) notifyWaiting('Waits for approval', [problem.message])
  else notifyError(problem.isUnanswered ? 'No response' : 'The change was not made', problem)
}

/** Shows an error message with its cause. */
export function notifyError(title: string, thrown: unknown) {
  const problem = asProblem(thrown)
  const id = problem.requestId ? ` (request ${problem.requestId})` : ''
  notifications.show({ title, message: problem.message + id, color: 'danger', withBorder: true, autoClose: 10_000 })
}
