import { notifications } from '@mantine/notifications'
import { asProblem } from '../../api/problem'
import type { Schemas } from '../../api/types'
import { deletedBackups } from '../../text/deletions'

/** Shows a success message, unless it is empty. */
export function notifySuccess(message: string) {
  if (message) notifications.show({ message, color: 'accent', withBorder: true })
}

/** Says what a change deletes, if anything. The message stays until it is closed. */
export function notifyDeletions(deletes: Schemas['Deletion'][] | null | undefined) {
  if (!deletes?.length) return
  const title = `The retention deletes ${deletedBackups(deletes)}`
  const message = 'If that is a mistake, correct it. Then undelete them under Backups, with the status “In the bin”.'
  notifications.show({ title, message, color: 'danger', withBorder: true, autoClose: false })
}

/** Shows a warning if there are lines. It stays until it is closed. */
export function notifyWarning(title: string, lines: string[]) {
  if (lines.length === 0) return
  const styles = { description: { whiteSpace: 'pre-line', maxHeight: 140, overflowY: 'auto' } } as const
  notifications.show({ title, message: lines.join('\n'), color: 'danger', withBorder: true, autoClose: false, styles })
}

/** Shows an error message with its cause. */
export function notifyError(title: string, thrown: unknown) {
  const problem = asProblem(thrown)
  const id = problem.requestId ? ` (request ${problem.requestId})` : ''
  notifications.show({ title, message: problem.message + id, color: 'danger', withBorder: true, autoClose: 10_000 })
}

/**
 * Runs an action for each id, four at a time, and shows the result. Returns the
 * ids that failed, so that they can stay selected.
 */
export async function runForEach(
  ids: string[],
  done: (n: number) => string,
  act: (id: string) => Promise<unknown>,
): Promise<string[]> {
  const failed: string[] = []
  let reason: unknown
  const waiting = [...ids]
  const work = async () => {
    for (let id = waiting.shift(); id !== undefined; id = waiting.shift()) {
      try {
        await act(id)
      } catch (thrown) {
        failed.push(id)
        reason ??= thrown
      }
    }
  }
  await Promise.all([work(), work(), work(), work()])
  if (failed.length < ids.length) notifySuccess(done(ids.length - failed.length))
  if (failed.length > 0) notifyError(`${failed.length} of ${ids.length} failed`, reason)
  return failed
}
