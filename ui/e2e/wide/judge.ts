import type { Page } from 'playwright-core'
import type { Grid } from '../grid.mjs'
import { expect } from '../lib.mjs'
import type { Change } from './traffic.ts'

export const isDone = ({ status, awaitsApproval }: Change) => status >= 200 && status < 300 && !awaitsApproval

/** What the console tells the user at the moment. */
export async function saidBy(page: Page) {
  const text = async (selector: string) => (await page.locator(selector).allTextContents()).join(' ')
  const lasting = await text('.mantine-Notification-root:not(.passing-message)')

  return {
    success: await text('.passing-message'),
    lasting,
    error: await text('form .error-panel, form .mantine-InputWrapper-error, form .form-error, form .edit-conflict'),
    waits: /waits? for approval|must approve/i.test(lasting + (await text('form .drawer-note, .passing-message'))),
  }
}

/** Returns each change once, after checking that a repeated request had the same ID and the same result. */
export function distinct(changes: Change[]): Change[] {
  const byContent = Map.groupBy(changes, ({ method, path, body }) => `${method} ${path} ${JSON.stringify(body)}`)

  return [...byContent].map(([content, all]) => {
    // After a 412, a form reads its object again and retries.
    const tries = all.filter(({ status }, at) => status !== 412 || at === all.length - 1)
    const results = new Set(tries.map(({ id, status, answer }) => `${id} ${status} ${answer.id}`))
    expect(results.size <= 1, `${content} was sent as ${[...results].join(', and as ')}, want one ID and one result`)

    return all.at(-1)!
  })
}

/** Checks that the API has the values that a successful change has sent. */
export async function checkState(grid: Grid, { method, path, body, answer }: Change) {
  const isCreation = method === 'POST' && /^\/v1\/\w+$/.test(path) && answer.id
  if (method === 'POST' && !isCreation) return

  const address = `${isCreation ? `${path}/${answer.id}` : path}?consistent`
  const stored = await grid.ask('GET', address).catch((error: Error) => error)
  if (method === 'DELETE') {
    expect(stored instanceof Error || stored.status === 'deleted', `${path} still exists`)
    return
  }
  if (stored instanceof Error) return expect(/ 405 /.test(stored.message), stored.message)

  for (const [field, sent] of Object.entries(body)) {
    // The API rewrites durations and addresses, and names the objects whose IDs it was given.
    const isRewritten = /^\d+[dhm]|^https?:|^[a-z0-9]{26}$|\.task\./.test(String(sent)) || sent === '' || sent === 0
    if (typeof sent === 'object' || typeof stored[field] !== typeof sent || isRewritten) continue

    expect(stored[field] === sent, `${path} has ${field} ${stored[field]}, want ${sent}`)
  }
}
