import createClient, { type Middleware } from 'openapi-fetch'
import { approvalReason } from '../text/deletions'
import { parseDuration } from '../text/durations'
import { base, publicPath } from './base'
import { deliver } from './delivery'
import neededRights from './neededRights.json'
import { Problem } from './problem'
import { localise } from './prose'
import { hasRight, missingRightText } from './rights'
import type { paths } from './schema'
import type { Approval, ProblemBody } from './types'

/** The manager that sent the latest response, and the leader it named. */
export interface Responder {
  by: string
  leader: string
  /** Set while there is no leader: the time of the manager's state, or 0 if it is not known. */
  stateAt?: number
}

type Listener = () => void

/** Tracks which manager responds, and notices when the session has ended. */
class Connection {
  responder: Responder = { by: '', leader: '' }
  /** The index of the first response since the login. No response in the cache is older. */
  firstIndex = ''
  /** The rights of the user, as last read. */
  rights = ['*']
  private readonly listeners = new Set<Listener>()
  /** Called when the server no longer accepts the session. */
  onSessionEnd: Listener = () => {}
  /** Called when the server refuses a request, which may be because the user has lost a right. */
  onRefusal: Listener = () => {}
  /** Called with what a manager has to say about a change that it has made. */
  onNotice: (text: string) => void = () => {}

  readonly subscribe = (listener: Listener) => {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  update(headers: Headers) {
    this.firstIndex ||= headers.get('Bcm-Index') ?? ''

    const by = headers.get('Bcm-Served-By') ?? this.responder.by
    const leader = headers.get('Bcm-Leader') ?? this.responder.leader
    let stateAt = leader ? undefined : this.responder.stateAt
    if (headers.get('Bcm-Leader') === '' && stateAt === undefined) {
      const age = parseDuration(headers.get('Bcm-Last-Contact') ?? '')
      stateAt = age ? Date.now() - age : 0
    }
    if (by === this.responder.by && leader === this.responder.leader && stateAt === this.responder.stateAt) return
    this.responder = { by, leader, stateAt }
    this.listeners.forEach((listener) => listener())
  }
}

export const connection = new Connection()

const middleware: Middleware = {
  onRequest({ request, schemaPath }) {
    // The manager would refuse it too, and write that into the audit trail.
    const right = (neededRights as Record<string, string>)[`${request.method} ${schemaPath}`]
    if (right && !hasRight(connection.rights, right)) throw new Problem(403, { detail: missingRightText(right) })
  },
  onResponse({ request, response }) {
    connection.update(response.headers)
    const notice = response.headers.get('Bcm-Notice')
    if (notice && request.method !== 'GET') connection.onNotice(notice)
    if (response.status === 403 && !request.url.endsWith('/v1/me')) connection.onRefusal()
    if (response.status === 401 && !new URL(request.url).pathname.startsWith(publicPath('/v1/login')))
      connection.onSessionEnd()
    return response
  },
}

/** Typed client for the API of the manager that served this page. */
export const api = createClient<paths>({
  baseUrl: window.location.origin + base,
  credentials: 'same-origin',
  querySerializer: { array: { style: 'form', explode: true } },
  fetch: deliver,
})

api.use(middleware)

interface Result<T> {
  data?: T
  error?: unknown
  response: Response
}

/** Describes a change that was not made because another user must grant it first. */
function approvalRequired(data: unknown): Partial<ProblemBody> {
  const reason = approvalReason(data as Approval)
  return {
    code: 'approval_required',
    detail: `This change waits for approval: ${reason}. Another user must grant it on the Approvals page.`,
  }
}

/** The data of a response, without the approval that a change may have to wait for. */
type Done<T> = [T] extends [Approval] ? T : Exclude<T, Approval>

/** Returns the data of a successful response, and throws a Problem for any other. */
export async function unwrap<T>(call: Promise<Result<T>>): Promise<Done<T>> {
  const { data, error, response } = await call
  localise(data ?? error)

  if (response.status === 202 && response.headers.has('Bcm-Approval')) throw new Problem(202, approvalRequired(data))
  if (response.ok) return data as Done<T>
  const wait = Number.parseInt(response.headers.get('Retry-After') ?? '', 10)
  const body = typeof error === 'object' && error !== null ? (error as ProblemBody) : {}
  throw new Problem(response.status, body, Number.isNaN(wait) ? undefined : wait)
}
