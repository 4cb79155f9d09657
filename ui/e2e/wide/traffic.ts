import type { Page } from 'playwright-core'

/** A request of the console that changes something. */
export interface Change {
  method: string
  path: string
  id: string
  body: Record<string, unknown>
  /** 0 if it was held back. */
  status: number
  awaitsApproval: boolean
  answer: Record<string, unknown>
}

/** What becomes of changes: they pass, they never reach the manager, or the next one loses its response. */
export type Mode = 'pass' | 'hold' | 'lose'

interface Traffic {
  mode: Mode
  changes: Change[]
  /** The requests that the manager has refused for lack of a right. */
  denied: string[]
  open: number
  lastEnd: number
}

declare global {
  var traffic: Traffic
}

/** Runs in the page, before the console. */
function record() {
  const previews = /\/(preview|explain|probe|factor-offers|login)$/
  const send = globalThis.fetch
  globalThis.traffic = { mode: 'pass', changes: [], denied: [], open: 0, lastEnd: 0 }

  async function pass(request: Request): Promise<Response> {
    const response = await send(request)
    if (response.status === 403)
      traffic.denied.push(`${request.method} ${request.url}: ${await response.clone().text()}`)
    return response
  }

  async function handle(request: Request): Promise<Response> {
    const body = JSON.parse((await request.clone().text()) || '{}')
    const { method, url, headers } = request
    const path = new URL(url).pathname
    if (method === 'GET' || body.dry_run || previews.test(path)) return pass(request)

    const change = { method, path, body, id: headers.get('Bcm-Request-Id') ?? '' }
    if (traffic.mode === 'hold') {
      traffic.changes.push({ ...change, status: 0, awaitsApproval: false, answer: {} })
      return Response.json({ detail: 'Held back by the test.' }, { status: 409 })
    }

    const response = await pass(request)
    const answer = await response
      .clone()
      .json()
      .catch(() => ({}))
    traffic.changes.push({
      ...change,
      status: response.status,
      awaitsApproval: response.headers.has('Bcm-Approval'),
      answer,
    })
    if (traffic.mode === 'pass') return response

    traffic.mode = 'pass'
    throw new TypeError('The test has lost the response.')
  }

  globalThis.fetch = (input, options) => {
    traffic.open++
    return handle(new Request(input, options)).finally(() => {
      traffic.open--
      traffic.lastEnd = performance.now()
    })
  }
}

export const recordTraffic = (page: Page) => page.addInitScript(record)

/** Forgets the changes so far. */
export function setMode(page: Page, mode: Mode) {
  return page.evaluate((to) => void Object.assign(traffic, { mode: to, changes: [] }), mode)
}

export const changesOf = (page: Page) => page.evaluate(() => traffic.changes)

/** Waits until the console has nothing more to ask or to send. */
export async function settle(page: Page) {
  const since = await page.evaluate(() => performance.now())
  await page.waitForFunction(
    (begin) =>
      traffic.open === 0 &&
      performance.now() - Math.max(begin, traffic.lastEnd) > 50 &&
      !document.querySelector('[aria-busy=true], button[data-loading]'),
    since,
    { polling: 20 },
  )
}
