import { useQueryClient } from '@tanstack/react-query'
import { useRef, useState } from 'react'
import { asProblem, Problem } from '../../api/problem'

/** Says that nothing was saved, because the form asks the user a question first. */
export class Postponed extends Error {}

/** Makes a change with one or more requests. It throws if they fail. */
export type Act = () => Promise<unknown>

/**
 * The one way to send a change. It runs one at a time, keeps its error, and afterwards reads all that is on the screen
 * again. Request IDs and lost responses are dealt with below it, in api/delivery.ts.
 */
export function useSend(onProblem?: (problem: Problem) => void) {
  const queries = useQueryClient()
  const isSending = useRef(false) // busy changes only with the next render
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<Problem>()

  const send = async (act: Act) => {
    if (isSending.current) return

    isSending.current = true
    setBusy(true)
    setProblem(undefined)
    try {
      await act()
    } catch (thrown) {
      if (thrown instanceof Postponed) return

      setProblem(asProblem(thrown))
      onProblem?.(asProblem(thrown))
    } finally {
      isSending.current = false
      setBusy(false)
      setTimeout(() => void queries.invalidateQueries()) // first let the page close what shows a removed object
    }
  }

  return { busy, problem, send }
}
