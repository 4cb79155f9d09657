import { Problem } from './problem'

/** Pauses in ms before a change without a response is sent again. */
const pauses = [300, 1000, 3000]

/** How long in ms an equal request counts as another try. Later, the user means a further backup or token. */
const retryPeriod = 15 * 60_000

/** The statuses with which a reverse proxy says that it got no response. */
const proxyFailures = [502, 504]

/** The request IDs of the changes whose result is unknown, by their content. */
const unsettled = new Map<string, { id: string; until: number }>()

/**
 * Sends a request. A change gets an ID, by which the cluster makes it only once. If the response is lost, the change
 * is repeated with that ID, first automatically and then when the user sends it again.
 */
export async function deliver(request: Request): Promise<Response> {
  if (request.method === 'GET') return fetch(request)

  const content = [request.method, request.url, await request.clone().text()].join(' ')
  const earlier = unsettled.get(content)
  const id = earlier && earlier.until > Date.now() ? earlier.id : crypto.randomUUID()
  request.headers.set('Bcm-Request-Id', id)

  const response = await sendUntilAnswered(request)

  // Setting a value again does no harm. Its old ID would, if the value has been changed back meanwhile.
  const setsValues = ['PATCH', 'PUT'].includes(request.method)
  if (setsValues || (response && response.status < 500)) unsettled.delete(content)
  else unsettled.set(content, { id, until: Date.now() + retryPeriod })

  if (response) return response
  throw new Problem(0, {
    code: 'unanswered',
    detail: 'The manager has not responded, so the change may or may not have been made. You can safely send it again.',
  })
}

async function sendUntilAnswered(request: Request, attempt = 0): Promise<Response | undefined> {
  const response = await sendOnce(request.clone())
  const pause = pauses[attempt]
  if (response || pause === undefined) return response

  await new Promise((resolve) => setTimeout(resolve, pause))
  return sendUntilAnswered(request, attempt + 1)
}

/** Returns undefined unless a whole response of a manager has arrived. */
async function sendOnce(request: Request): Promise<Response | undefined> {
  try {
    const response = await fetch(request)
    await response.clone().arrayBuffer()

    return proxyFailures.includes(response.status) && !response.headers.has('Bcm-Request-Id') ? undefined : response
  } catch {
    return undefined
  }
}
