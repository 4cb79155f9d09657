import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { chromium } from 'playwright-core'

const require = createRequire(import.meta.url)
const axe = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8')
const shots = process.env.BCM_SHOTS ?? ''

/** Timeout in ms for everything on a page, long enough for busy test machines. */
export const timeout = 60_000

/** Whether the run includes the long tests, as `make test-release` does. */
export const long = Boolean(process.env.BCM_TEST_LONG)

/** Whether the run tries all variants, as a turn of `make sweep` does. */
export const thorough = Boolean(process.env.BCM_TEST_LARGE)

/** Prefers the headless shell, which draws only the page and so needs less CPU time. */
function findChromium() {
  const dirs = process.env.PATH.split(':')
  const names = ['chromium-headless-shell', 'chromium']

  return names.flatMap((name) => dirs.map((dir) => join(dir, name))).find(existsSync)
}

export function launch(...args) {
  return chromium.launch({
    timeout,
    executablePath: process.env.BCM_CHROMIUM ?? findChromium(),
    args: [
      '--headless',
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      ...args,
    ],
  })
}

const desk = { viewport: { width: 1440, height: 900 } }
const laptop = { viewport: { width: 1024, height: 768 } }
/** A desktop window at 200 % zoom. */
const zoom = { viewport: { width: 720, height: 450 }, deviceScaleFactor: 2 }
const phone = { viewport: { width: 390, height: 844 }, deviceScaleFactor: 2, hasTouch: true }

/** A browser window for one manager that collects errors and warnings. */
export class Window {
  /** @type {import('playwright-core').Page} */
  page
  /** @type {import('playwright-core').BrowserContext} */
  context
  /** @type {string[]} */
  errors = []
  expected = [/status of 412/] // a form reads its object again if that has changed just before it is saved
  loading = new Set() // requests without a response

  static async open(browser, base, { small = false, dark = false, zoomed = false, medium = false } = {}) {
    const self = new Window()
    self.base = base
    self.context = await browser.newContext({
      ...(small ? phone : zoomed ? zoom : medium ? laptop : desk),
      timezoneId: 'Europe/Berlin', // not UTC, so that tests notice times that are not converted
      colorScheme: dark ? 'dark' : 'light',
      reducedMotion: thorough ? 'no-preference' : 'reduce', // without a graphics card, animations are costly
      ignoreHTTPSErrors: true,
    })
    self.page = await self.context.newPage()
    self.context.setDefaultTimeout(timeout)
    self.page.on('request', (request) => self.loading.add(request))
    self.page.on('response', (response) => self.loading.delete(response.request()))
    self.page.on('requestfailed', (request) => self.loading.delete(request))
    self.page.on('pageerror', (error) => self.record(`exception: ${error.message}`))
    self.page.on('console', (message) => {
      if (message.type() === 'error' || message.type() === 'warning')
        self.record(`${message.text()} ${message.location().url ?? ''}`)
    })
    return self
  }

  record(text) {
    if (!this.expected.some((pattern) => pattern.test(text))) this.errors.push(text)
  }

  /** Ignores matching errors in the browser's log while act runs. */
  async expecting(pattern, act) {
    this.expected.push(pattern)
    await act()
    await this.page.waitForTimeout(300) // the log entry follows the response
    this.expected.pop()
  }

  go(path) {
    return this.page.goto(this.base + path)
  }

  /** Opens a page as a link does, without loading the console again, and waits until it has its data. */
  async visit(path, title) {
    this.loading.clear()
    await this.page.evaluate((to) => history.pushState(history.state, '', to), path)
    await this.page.getByRole('heading', { name: title, exact: true, level: 1 }).waitFor()
    await until(`${title} has its data`, () => this.loading.size === 0)
    await this.page.locator('[aria-busy=true]').first().waitFor({ state: 'hidden' })
  }

  async login({ name, password }) {
    await this.go('/login')
    await this.page.getByLabel('Name').fill(name)
    await this.page.getByLabel('Password', { exact: true }).fill(password)
    await this.page.getByRole('button', { name: 'Log in' }).click()
    await this.page.locator('main#main h1').waitFor()
  }

  /** Returns the text of all visible rows. */
  async rows() {
    return this.page.locator('.grid-body > .grid-row[data-id]').allInnerTexts()
  }

  row(text) {
    return this.page.locator('.grid-body > .grid-row[data-id]', { hasText: text })
  }

  /** Waits until the list has n rows in total. */
  async count(n) {
    await this.page.waitForFunction(
      (want) => document.querySelector('[role=grid]')?.getAttribute('aria-rowcount') === String(want + 1),
      n,
    )
  }

  search(text) {
    return this.page.getByRole('searchbox').fill(text)
  }

  /** Selects a value of a filter. */
  async filter(name, choice) {
    await this.page.getByRole('search').getByRole('button', { name }).click()
    await this.page.getByRole('menuitemcheckbox', { name: choice }).click()
    await this.page.keyboard.press('Escape')
    await this.page.getByRole('menu').waitFor({ state: 'hidden' })
  }

  async picture(name) {
    if (shots === '') return
    mkdirSync(shots, { recursive: true })
    await this.page.screenshot({ path: join(shots, `${name}.png`) })
  }

  /**
   * Fails on accessibility violations. Only those that persist count, since messages
   * that are fading out have low contrast for a moment.
   */
  async accessible() {
    let violations
    for (const wait of [0, 400, 1000, 3000]) {
      await this.page.waitForTimeout(wait)
      await this.animationsEnded()
      violations = await this.violations()
      if (violations.length === 0) return
    }
    throw new Error(violations.join('\n'))
  }

  animationsEnded() {
    return this.page.evaluate(async () => {
      await new Promise(requestAnimationFrame)
      const brief = document.getAnimations().filter((a) => a.effect.getComputedTiming().endTime <= 1000)
      await Promise.allSettled(brief.map((animation) => animation.finished))
    })
  }

  async violations() {
    if (await this.page.evaluate(() => !window.axe)) await this.page.evaluate((source) => new Function(source)(), axe)

    return this.page.evaluate(async () => {
      const tags = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice']
      const found = await window.axe.run(document, { runOnly: tags, resultTypes: ['violations'] })
      return found.violations.map(
        (v) =>
          `${v.id}: ${v.nodes
            .map((n) => n.html.slice(0, 120))
            .slice(0, 3)
            .join(' | ')}`,
      )
    })
  }

  /** Fails if the page is wider than the window, or if it or its list scrolls sideways. */
  async fits() {
    const over = await this.page.evaluate(() => document.documentElement.scrollWidth - window.innerWidth)
    expect(over <= 0, `the page is ${over} px wider than the window`)

    const hidden = await this.page
      .locator('main, .grid')
      .evaluateAll((all) => Math.max(0, ...all.map((one) => one.scrollWidth - one.clientWidth)))
    expect(hidden === 0, `${this.page.url()}: ${hidden} px lie beyond the edge, want 0`)
  }
}

export function expect(condition, message) {
  if (!condition) throw new Error(message)
}

/** Repeats ask until it returns a true value, and returns that. */
export async function until(what, ask, limit = timeout) {
  const end = performance.now() + limit // the host may set its clock
  for (;;) {
    const answer = await ask()
    if (answer) return answer
    expect(performance.now() < end, `timed out after ${limit / 1000} s: ${what}`)
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
}
