import { useRef, useState } from 'react'
import { requestId } from '../../api/client'
import { asProblem, type Problem } from '../../api/problem'
import { Unconfirmed } from './confirmations'
import { EditConflict } from './edit'

/**
 * Sends a form and tracks its progress and errors. The callback gets an idempotency
 * key, which stays the same when the user retries after a missing response. The
 * change is therefore never made twice.
 */
export function useSend() {
  const requestKey = useRef(requestId())
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<Problem>()
  const send = async (act: (requestKey: string) => Promise<void>) => {
    setBusy(true)
    setProblem(undefined)
    try {
      await act(requestKey.current)
      requestKey.current = requestId() // a form that stays open may send another change
    } catch (thrown) {
      if (thrown instanceof EditConflict || thrown instanceof Unconfirmed) return // the form asks the user about it

      const failed = asProblem(thrown)
      if (!failed.retryable) requestKey.current = requestId()
      setProblem(failed)
    } finally {
      setBusy(false)
    }
  }
  return { busy, problem, send }
}
