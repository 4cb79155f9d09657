import type { Page } from 'playwright-core'
import { fill, submitButton } from './fill.ts'
import { buttonsOf, formsOf, front, type Step, take, visit, type Way } from './screen.ts'
import { changesOf, setMode, settle } from './traffic.ts'

/** Goes a way while changes are held back. Reports whether it still exists. */
export async function follow(page: Page, { path, steps }: Way): Promise<boolean> {
  await setMode(page, 'hold')
  await visit(page, path)

  // Newer rows may have pushed this one out of the list.
  const [first] = steps
  const isOutOfSight = first && 'row' in first && (await page.locator(`[data-id="${first.row}"]`).count()) === 0
  if (isOutOfSight) await visit(page, `${path}${path.includes('?') ? '&' : '?'}q=${first.row}`)

  for (const step of steps) {
    if (!('send' in step)) {
      if (await take(page, step)) continue
      return false
    }

    const form = front(page).locator('form[name]').last()
    await fill(page, form)
    await submitButton(form).click()
    await settle(page)
  }
  return true
}

/** Returns the rows worth opening: the fixtures and one of a server, or else the first. */
async function rowsOf(page: Page): Promise<string[]> {
  const rows = await page
    .locator('.grid-row[data-id]')
    .evaluateAll((all: HTMLElement[]) => all.map((row) => ({ id: row.dataset.id!, text: row.textContent })))
  const like = (pattern: RegExp, most: number) => rows.filter(({ text }) => pattern.test(text)).slice(0, most)
  const chosen = [...like(/aa-/, 2), ...like(/storage-1/, 1), ...like(/sesam-1/, 1), ...like(/sesam-3/, 1)]

  return [...new Set((chosen.length > 0 ? chosen : rows.slice(0, 1)).map(({ id }) => id))]
}

const maxSteps = 3

/**
 * Clicks all that a page offers, and all that this opens, without letting a change through. It calls onPlace after each
 * click.
 */
export async function walk(page: Page, path: string, onPlace: (way: Way) => Promise<void>) {
  const clicked = new Set<string>()
  const ways: Way[] = [{ path, steps: [] }]

  for (const way of ways) {
    const exists = await follow(page, way).catch((error: Error) => {
      throw new Error(`on the way ${JSON.stringify(way)}: ${error.stack}`)
    })
    if (!exists) continue

    const hasSent = (await changesOf(page)).length > 0
    const opensForm = way.steps.length > 0 && (await formsOf(page)).length > 0 && 'button' in way.steps.at(-1)!
    const next: Step[] = (await buttonsOf(page)).filter((label) => !clicked.has(label)).map((button) => ({ button }))
    const rows = way.steps.length === 0 ? await rowsOf(page) : []
    const hasLeft =
      way.steps.some((step) => 'button' in step) && new URL(page.url()).pathname.split('/')[1] !== path.split(/[/?]/)[1]

    await onPlace(way)
    if (hasSent || opensForm || hasLeft || way.steps.length === maxSteps) continue

    for (const step of next) if ('button' in step && step.button !== 'Edit') clicked.add(step.button)
    next.push(...rows.map((row) => ({ row })), ...rows.slice(0, 1).map((tick) => ({ tick })))
    ways.push(...next.map((step) => ({ path, steps: [...way.steps, step] })))
  }
}
