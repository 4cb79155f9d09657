import type { Locator, Page } from 'playwright-core'
import type { Grid } from '../grid.mjs'
import { expect, type Window } from '../lib.mjs'
import type { Report } from '../report.mjs'
import { fill, known, submitButton } from './fill.ts'
import { resetFixtures } from './fixtures.ts'
import { checkState, distinct, isDone, saidBy } from './judge.ts'
import { buttonsOf, dismissMessages, findInSource, formsOf, front, pagesOf, type Way } from './screen.ts'
import { changesOf, setMode, settle } from './traffic.ts'
import { follow, walk } from './walk.ts'

/** Sends every form of the console. It finds them by clicking, so a new one needs no entry here. */
export class Forms {
  private readonly ways = new Map<string, Way[]>()
  private readonly report: Report
  private readonly window: Window
  private readonly page: Page
  private readonly grid: Grid

  constructor(report: Report, window: Window, grid: Grid) {
    this.report = report
    this.window = window
    this.page = window.page
    this.grid = grid
  }

  async find() {
    for (const path of await pagesOf(this.page)) {
      await this.refreshLogin(path)
      await walk(this.page, path, (way) => this.note(way))
    }
  }

  /** Second factors can be changed only shortly after a login. */
  private async refreshLogin(path: string) {
    if (path !== '/logins') return

    await this.window.context.clearCookies()
    await this.window.login({ name: 'walker', password: known.password })
  }

  private async note(way: Way) {
    for (const name of await formsOf(this.page)) {
      // Most confirmations would take the grid apart. The bulk actions send others.
      const isHarmless = name !== 'confirmation' || (await front(this.page).textContent())?.includes('a new repository')
      if (isHarmless) this.ways.set(name, [...(this.ways.get(name) ?? []), way])
    }
  }

  async sendEachTwice() {
    for (const name of this.ways.keys()) {
      await this.refreshLogin(this.ways.get(name)![0]!.path)
      await this.report.check(
        `the form ${name} refuses invalid text, and says what became of two changes`,
        async () => {
          await resetFixtures(this.grid, name)
          const form = await this.open(name)
          await this.tryInvalidTexts(form)
          await this.send(name, form, 'roughly')

          await resetFixtures(this.grid, name)
          const staysOpen = this.ways.get(name)![0]!.steps.length === 0
          if (staysOpen) await fill(this.page, form)
          await this.send(name, staysOpen ? form : await this.open(name), 'plainly')
        },
      )
    }

    await this.report.check('each form in the source was found', async () => {
      const missed = findInSource(/<ChangeForm\s+name="([^"]+)"/g).filter((name) => !this.ways.has(name))
      expect(missed.length === 0, `no clicks lead to ${missed.join(', ')}; add a fixture that makes them appear`)
    })
    await resetFixtures(this.grid)
  }

  async sendWithApprovals() {
    let waiting = 0
    for (const name of this.ways.keys()) {
      await this.refreshLogin(this.ways.get(name)![0]!.path)
      await this.report.check(`the form ${name} says whether its change waits for approval`, async () => {
        await resetFixtures(this.grid, name)
        if (await this.send(name, await this.open(name), 'roughly')) waiting++
      })
    }

    await this.report.check('a form has needed an approval', async () => expect(waiting > 0, 'none has'))
  }

  /** Opens and fills in a form. The console may take a moment to offer it again after a change. */
  private async open(name: string): Promise<Locator> {
    for (let round = 0; round < 3; round++) {
      const form = await this.tryToOpen(name)
      if (form) return form
    }

    const ways = JSON.stringify(this.ways.get(name))
    throw new Error(`it can't be filled in by way of ${ways}; give fill.ts an entry for it`)
  }

  /** After a change, another button may lead to the form, such as "Edit access". */
  private async tryToOpen(name: string): Promise<Locator | undefined> {
    const form = this.page.locator(`form[name="${name}"]`).last()
    const isReady = async (way: Way) => {
      if (!(await follow(this.page, way)) || (await form.count()) === 0) return false
      await fill(this.page, form)
      return submitButton(form).isEnabled()
    }

    for (const way of this.ways.get(name)!) if (await isReady(way)) return form

    for (const { path, steps } of this.ways.get(name)!) {
      const before = steps.slice(0, -1)
      if (name === 'confirmation' || !(await follow(this.page, { path, steps: before }))) continue

      for (const button of await buttonsOf(this.page))
        if (await isReady({ path, steps: [...before, { button }] })) return form
    }
  }

  private async tryInvalidTexts(form: Locator) {
    await form
      .locator('details')
      .evaluateAll((all: HTMLDetailsElement[]) => all.forEach((fold) => fold.toggleAttribute('open', true)))

    const checked = '[data-validated], [type=number], [inputmode]:not([autocomplete=one-time-code])'
    for (const field of await form.locator(checked).filter({ visible: true }).all()) {
      const label = await field.evaluate((input: HTMLInputElement) => input.labels?.[0]?.textContent)
      const valid = await field.inputValue()
      const invalid = label === 'Remove labels' ? 'a=b' : '1, 5x'

      await field.fill(invalid)
      await form.evaluate((element: HTMLFormElement) => element.requestSubmit())
      await field.and(this.page.locator('[aria-invalid=true]')).waitFor({ timeout: 5000 })
      expect((await field.inputValue()) === invalid, `${label} has changed its text`)
      await field.fill(valid)
    }

    await settle(this.page)
    expect((await changesOf(this.page)).length === 0, 'it was sent with an invalid text')
  }

  /** Roughly means with a double click, and that the response is lost. Reports whether an approval was requested. */
  private async send(name: string, form: Locator, how: 'roughly' | 'plainly'): Promise<boolean> {
    const { page } = this
    await dismissMessages(page)
    await setMode(page, how === 'roughly' ? 'lose' : 'pass')
    await submitButton(form).click({ clickCount: how === 'roughly' ? 2 : 1, delay: 30 })
    await settle(page)

    const changes = distinct(await changesOf(page))
    const said = await saidBy(page)
    const last = changes.at(-1)
    if (!last) return this.noteNextStep(name, said.error)

    const refusal = changes.find(({ status }) => status >= 400)
    const waits = changes.some(({ awaitsApproval }) => awaitsApproval)
    const requests = changes.map(({ method, path, status }) => `${method} ${path}: ${status}`)
    const told = `it says ${JSON.stringify(said)} after ${requests.join(', ')}`
    expect(said.waits === waits, told)
    expect(refusal ? said.error + said.lasting !== '' : said.error === '', told)
    expect(changes.some(isDone) || said.success === '', told)
    if (process.env.BCM_VERBOSE) console.log(told)

    for (const change of changes.filter(isDone)) await checkState(this.grid, change)
    if (last.path === '/v1/me/password' && isDone(last)) await this.checkPassword(String(last.body.new_password))

    return waits
  }

  /** A form that sends nothing must lead to another. */
  private async noteNextStep(name: string, error: string): Promise<false> {
    const [next = name] = await formsOf(this.page)
    expect(next !== name, `nothing was sent: ${error}`)

    const { path, steps } = this.ways.get(name)![0]!
    if (!this.ways.has(next)) this.ways.set(next, [{ path, steps: [...steps, { send: true }] }])
    return false
  }

  private async checkPassword(password: string) {
    known.password = password
    await this.grid.ask('POST', '/v1/login', { name: 'walker', password })
  }
}
