import type { Page } from 'playwright-core'
import type { Grid } from '../grid.mjs'
import { expect } from '../lib.mjs'
import type { Report } from '../report.mjs'
import { fill, known, submitButton } from './fill.ts'
import { backUp, listAll } from './fixtures.ts'
import { checkState, distinct, isDone, saidBy } from './judge.ts'
import { dismissMessages, findInSource, front, pagesOf, visit } from './screen.ts'
import { type Change, changesOf, setMode, settle } from './traffic.ts'

/** A list loads 100 rows at a time. */
const names = Array.from({ length: 103 }, (_, i) => `many-${String(i).padStart(3, '0')}`)

/** Creates more objects than a page has, of each kind that can be had in such numbers. */
export async function createMany(grid: Grid) {
  const create = (noun: string, body: object) => grid.ask('POST', `/v1/${noun}`, body)

  await create('clients', { name: 'shared' })
  for (const name of names) {
    await create('users', { name, password: known.password, groups: ['Operators'], servers: [] })
    await create('clients', { name })
    await create('schedules', { name, cron: '0 3 1 1 *' })
    await create('join-tokens', { name, roles: ['backup-manager'] })
    await create('tasks', { name, client: 'shared', source: { paths: [known.folder] }, allow_overlap: true })
  }
  await backUp(grid, names)
}

async function eachOf(grid: Grid, list: string, method: string, suffix = '') {
  const noun = list.split('?')[0]
  for (const { id } of await listAll(grid, `/v1/${list}`)) await grid.ask(method, `/v1/${noun}/${id}${suffix}`)
}

const stored = 'backups?client=shared&status=succeeded'

/** Runs every bulk action on a selection of which a search hides a part. */
export class BulkActions {
  private readonly tried = new Set<string>()
  private readonly report: Report
  private readonly page: Page
  private readonly grid: Grid

  constructor(report: Report, page: Page, grid: Grid) {
    this.report = report
    this.page = page
    this.grid = grid
  }

  async tryAllLists() {
    // Runs then stay queued, and so can be cancelled.
    for (const { id } of await listAll(this.grid, '/v1/nodes?role=backup-manager')) {
      await this.grid.ask('PATCH', `/v1/nodes/${id}`, { mode: 'maintenance' })
    }

    await eachOf(this.grid, stored, 'POST', '/verify')

    const pages = await pagesOf(this.page)
    const first = [
      '/repositories',
      '/tasks',
      '/backups?status=queued',
      '/backups?status=cancelled',
      '/verifications?status=queued',
    ]
    const later = ['/nodes', '/approvals', '/backups', '/verifications']
    for (const path of [...first, ...pages.filter((path) => ![...first, ...later].includes(path))])
      await this.tryList(path)
  }

  /** Needs approvals to be on. Deleting backups leaves requests to deny, and those of another user can be granted. */
  async tryWithApprovals() {
    await this.tryList('/backups?client=shared&status=succeeded')
    await eachOf(this.grid, stored, 'DELETE')
    await this.tryList('/approvals?status=pending')
    await this.tryList('/backups?bin=true', 'Undelete') // the other action would find the bin empty
    await this.tryList('/backups?bin=true')
    await this.tryList('/nodes?role=backup-storage')

    await this.report.check('each bulk action in the source was found', async () => {
      const all = findInSource(/<BulkAction\s[^<]*?[^=]>\s*([A-Z][^<{]*?)\s*<\/BulkAction>/g)
      const missed = all.filter((label) => !this.tried.has(label) && label !== 'Restore') // that one is in no list
      expect(all.length > 20 && missed.length === 0, `of ${all.length}, no list offers ${missed.join(', ')}`)
    })
  }

  async tryList(path: string, except = '') {
    const done = new Set([except])
    for (;;) {
      const selected = await this.selectAndHide(path)
      const labels = selected > 0 ? await this.page.locator('.bulk button:not([aria-label])').allTextContents() : []
      const label = labels.find((one) => !done.has(withoutCount(one)))
      if (!label) return

      done.add(withoutCount(label))
      this.tried.add(withoutCount(label))
      const meant = Number(/\((\d+)\)/.exec(label)?.[1] ?? selected)
      await this.report.check(`${withoutCount(label)} on ${path} takes all selected rows`, () => this.act(label, meant))
    }
  }

  /** Returns how many rows it has selected. */
  private async selectAndHide(path: string): Promise<number> {
    const { page } = this
    const search = async (text: string) => {
      await page.getByRole('searchbox').fill(text)
      await page.waitForURL((url) => (url.searchParams.get('q') ?? '') === text.trim())
      await settle(page)
    }

    await setMode(page, 'hold')
    await visit(page, path)
    const selectAll = page.getByRole('button', { name: 'Select all', exact: true })
    if ((await selectAll.count()) === 0) return 0

    await search('many-')
    const hasMany = (await selectAll.count()) > 0
    if (!hasMany) await search('')

    await selectAll.click()
    await settle(page)
    await search(hasMany ? 'many-00 ' : 'nothing has this name')

    const text = (await page.locator('.bulk-count').allTextContents()).join()
    expect(text === '' || text.includes('not shown'), `${path} says “${text}” about hidden rows`)
    return Number.parseInt(text, 10) || 0
  }

  private async act(label: string, meant: number) {
    const { page } = this
    await dismissMessages(page)
    await setMode(page, 'lose')
    await page.locator('.bulk').getByRole('button', { name: label, exact: true }).dblclick()
    await settle(page)

    if ((await changesOf(page)).length === 0) {
      const form = front(page).locator('form[name]')
      await form.waitFor()
      await fill(page, form)
      if (await submitButton(form).isDisabled()) return expect(meant < names.length, 'its form can’t be sent')

      await submitButton(form).dblclick()
      await settle(page)
    }

    const changes = distinct(await changesOf(page))
    const said = await saidBy(page)
    const told = `it says ${JSON.stringify(said).slice(0, 500)}`
    const reached = changes.length === 1 ? objectsIn(changes[0]!) : changes.length
    if (process.env.BCM_VERBOSE) console.log(`${reached} of ${meant}: ${told}`)

    const isDecision = changes[0]?.path.endsWith('/resolve') // it takes only the rows with something to decide
    expect(reached === meant || isDecision, `${reached} of ${meant} objects were sent; ${told}`)
    expect(said.waits === changes.some(({ awaitsApproval }) => awaitsApproval), told)

    const failed = changes.filter(({ status }) => status >= 400).length
    const done = changes.filter(isDone)
    if (changes.length > 1 && failed > 0) expect(said.lasting.includes(`${failed} of ${meant} failed`), told)
    if (changes.length > 1 && done.length > 0) expect(new RegExp(`(^|\\D)${done.length} `).test(said.success), told)
    for (const change of done) await checkState(this.grid, change)
  }
}

const withoutCount = (label: string) => label.replace(/ \(.*/, '')

/** Returns how many objects a single request is about. */
function objectsIn({ body }: Change): number {
  return Math.max(1, ...Object.values(body).map((value) => (Array.isArray(value) ? value.length : 0)))
}
