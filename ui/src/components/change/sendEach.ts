import { asProblem, Problem } from '../../api/problem'
import { count } from '../../text/format'
import { notifyProblem, notifySuccess, notifyWaiting, notifyWarning } from '../page/notify'

/** An object as messages and confirmations name it. */
export interface Named {
  id: string
  name: string
}

const parallelRequests = 4

/**
 * Changes each object, and then says what was done, what waits for approval and what has failed. It returns the IDs of
 * the failed ones, so that they can stay selected.
 */
export async function sendEach<T extends Named>(
  objects: T[],
  doneText: (count: number) => string,
  change: (id: string, object: T) => Promise<unknown>,
): Promise<string[]> {
  const problems = new Map<T, Problem>()
  const queue = objects.values()
  let outage: Problem | undefined

  const work = async () => {
    for (const object of queue) {
      try {
        if (outage) throw outage
        await change(object.id, object)
      } catch (thrown) {
        problems.set(object, asProblem(thrown))
        if (asProblem(thrown).isUnanswered)
          outage = new Problem(0, { detail: 'Not sent, because the manager is not responding.' })
      }
    }
  }
  await Promise.all(Array.from({ length: parallelRequests }, work))

  const waiting = [...problems].filter(([, problem]) => problem.awaitsApproval)
  const failed = [...problems].filter(([, problem]) => !problem.awaitsApproval)
  const share = (n: number) => `${count(n)} of ${count(objects.length)}`

  if (problems.size < objects.length) notifySuccess(doneText(objects.length - problems.size))
  if (objects.length === 1) {
    problems.forEach(notifyProblem)
  } else {
    notifyWaiting(`${share(waiting.length)} ${waiting.length === 1 ? 'waits' : 'wait'} for approval`, linesOf(waiting))
    notifyWarning(`${share(failed.length)} ${outage ? 'not confirmed' : 'failed'}`, linesOf(failed))
  }

  return failed.map(([{ id }]) => id)
}

/** Returns one line for each message, with the names of its objects. */
function linesOf(problems: [Named, Problem][]): string[] {
  return [...Map.groupBy(problems, ([, { message }]) => message)].map(
    ([message, group]) => `${group.map(([{ name }]) => name).join(', ')}: ${message}`,
  )
}
