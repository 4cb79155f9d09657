import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Locator, Page } from 'playwright-core'
import { Window } from '../lib.mjs'
import { recordTraffic, settle } from './traffic.ts'

export interface Login {
  name: string
  password: string
}

/** A click on a row, on its checkbox or on a button, or sending the open form. */
export type Step = { row: string } | { tick: string } | { button: string } | { send: true }

/** How to get to a place in the console. */
export interface Way {
  path: string
  steps: Step[]
}

export async function logIn(browser: Browser, url: string, user: Login): Promise<Window> {
  const window = await Window.open(browser, url)
  window.expected.push(/Failed to load resource/) // these tests judge the statuses themselves
  await recordTraffic(window.page)
  await window.login(user)
  return window
}

/** Opens a page anew, without a reload. */
export async function visit(page: Page, path: string) {
  await page.evaluate(() => history.pushState(history.state, '', '/manual/none'))
  await page.getByText('The manual has no such page').waitFor()
  await page.waitForFunction(() => !document.querySelector('[role=dialog], form[name], .grid'))
  await dismissMessages(page)
  await page.evaluate((to) => {
    sessionStorage.clear() // the drafts of forms
    document.title = ''
    history.pushState(history.state, '', to)
  }, path)
  await page.waitForFunction(() => document.title !== '')
  await settle(page)
}

export async function dismissMessages(page: Page) {
  await page.waitForFunction(() => {
    const buttons = document.querySelectorAll<HTMLElement>('.mantine-Notification-closeButton')
    for (const button of buttons) button.click()
    return buttons.length === 0
  })
}

/** Returns the pages of the navigation, with their tabs. */
export async function pagesOf(page: Page): Promise<string[]> {
  const links = (selector: string) =>
    page.locator(selector).evaluateAll((all) => all.map((a) => a.getAttribute('href')!))
  await settle(page)

  const found = new Set(await links('.rail-link'))
  for (const path of [...found]) {
    await visit(page, path)
    for (const tab of await links('.page-tabs a')) found.add(tab)
  }

  return [...found].filter((path) => !path.startsWith('/manual'))
}

/** Returns the uppermost dialog, or else the page. */
export const front = (page: Page): Locator => page.locator('main#main, [role=dialog]').last()

const buttons =
  'button:not([aria-label], [aria-disabled=true], :disabled, form *, .filters *, .grid-frame *, .crumbs *)'
const clickable = `${buttons}, .page-actions label`

export async function buttonsOf(page: Page): Promise<string[]> {
  const labels = await front(page).locator(clickable).allTextContents()
  return [...new Set(labels)].filter((label) => !/^(Log out|Copy|Go |Back|Show|Hide|Save as|Try again)/.test(label))
}

/** Reports whether the thing to click was there. */
export async function take(page: Page, step: Exclude<Step, { send: true }>): Promise<boolean> {
  const [selector, label] =
    'button' in step
      ? [clickable, step.button]
      : ['row' in step ? `[data-id="${step.row}"]` : `[data-id="${step.tick}"] input`]
  const isThere = await front(page)
    .locator(selector)
    .evaluateAll((all: HTMLElement[], text) => {
      const found = all.find(({ textContent }) => text === undefined || textContent === text)
      found?.click()
      return found !== undefined
    }, label)

  await settle(page)
  return isThere
}

/** Returns the names of the forms that the user can reach now. */
export function formsOf(page: Page): Promise<string[]> {
  return front(page)
    .locator('form[name]')
    .evaluateAll((all) => all.map((form) => form.getAttribute('name')!))
}

/** Returns the first group of each match in the console's source. */
export function findInSource(pattern: RegExp): string[] {
  const folder = join(import.meta.dirname, '../../src')
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.tsx'))

  return files.flatMap((file) =>
    [...readFileSync(join(folder, file), 'utf8').matchAll(pattern)].map((match) => match[1]!),
  )
}
