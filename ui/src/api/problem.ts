import { capitalise } from '../text/format'
import type { ProblemBody } from './types'

/** An error response of the server, or the lack of any response. */
export class Problem extends Error {
  /** HTTP status; 0 if there was no response. */
  readonly status: number
  readonly code: string
  readonly requestId: string
  /** Error messages by field name. */
  readonly fields: Record<string, string>
  /** Seconds to wait before retrying, if the server sent them. */
  readonly retryAfter: number | undefined

  /** How to continue a login whose password was right. */
  readonly secondFactor: ProblemBody['second_factor']

  constructor(status: number, body: Partial<ProblemBody>, retryAfter?: number) {
    super(
      body.detail ||
        body.title ||
        (status === 0 ? 'This manager is not responding.' : `The server responded with status ${status}.`),
    )
    this.name = 'Problem'
    this.status = status
    this.code = body.code ?? ''
    this.requestId = body.request_id ?? ''
    this.fields = fieldsOf(body.errors ?? [])
    this.retryAfter = retryAfter
    this.secondFactor = body.second_factor
  }

  /** Whether the change was not made yet, because another user must grant it. */
  get awaitsApproval(): boolean {
    return this.status === 202
  }

  /** Whether it is unknown if the change was made. */
  get isUnanswered(): boolean {
    return this.code === 'unanswered'
  }

  /** Whether the same request may succeed later. */
  get retryable(): boolean {
    return this.status === 0 || this.status === 429 || this.status >= 500
  }
}

/** Maps errors to form fields. One about "source.paths[0]" is found as "source", "source.paths" and "paths". */
function fieldsOf(errors: { field?: string; message?: string }[]): Record<string, string> {
  const fields: Record<string, string> = {}
  for (const { field = '', message } of errors) {
    if (!message) continue

    const parts = field.replace(/\[.*?\]/g, '').split('.')
    for (const name of [parts[0]!, parts.join('.'), parts.at(-1)!]) fields[name] ??= capitalise(message)
  }
  return fields
}

/** Converts any thrown value to a Problem. */
export function asProblem(thrown: unknown): Problem {
  if (thrown instanceof Problem) return thrown
  if (thrown instanceof TypeError) return new Problem(0, {}) // fetch: no connection
  return new Problem(0, { title: thrown instanceof Error ? thrown.message : String(thrown) })
}
