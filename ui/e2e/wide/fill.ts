import type { Locator, Page } from 'playwright-core'
import { settle } from './traffic.ts'

/** What the fields need to know about the grid. */
export const known = {
  password: '',
  folder: '',
  webhook: '',
  serverFolder: '',
  server: { url: '', admin: '', password: '' },
}

let sent = 0

/** Valid entries by the labels of their fields. Each time a form is filled, they differ. */
function entries(form: string): Record<string, string> {
  const n = ++sent
  const password = `a long enough password ${n}`
  const isServer = form.startsWith('add-server')
  const own = new URL(known.webhook).host // only the test's own server is ever contacted

  return {
    Name: `${form === 'profile' ? 'aa' : 'new'}-${n}`,
    Description: `text ${n}`,
    Reason: `text ${n}`,
    'Name of the device': `device ${n}`,
    'Code that the app shows': '000000',
    Password: isServer ? known.server.password : password,
    'Current password': known.password,
    ...(form !== 'server-settings' && { 'New password': password }),
    'Repeat new password': password,
    'Kit passphrase': password,
    ...(form === 'recovery-kit' && { 'Repeat passphrase': password }),
    'Daily copies to keep': String(100 - (n % 90)),
    'Keep deleted backups for': `${1000 - n}h`,
    'Quota in GiB': String(100 + n),
    'Add labels': `round=${n}`,
    'Last day of the hold': '2099-01-01',
    'Maximum backup age': `${100 + n}h`,
    'TLS data port': String(20_000 + n),
    Location: `PLACE${n}`,
    Paths: known.folder,
    Folder: `${known.folder}-restored-${n}`,
    'New data folder': `${known.folder}-database-${n}`,
    Endpoint: known.webhook,
    Bucket: `bucket-${n}`,
    'Access key': 'key',
    URL: `${known.webhook}/${n}`,
    Issuer: `https://${own}`,
    'Client ID': 'console',
    Sender: 'bcm@example.org',
    ...(form === 'mail-server' && { Address: own }),
    ...(isServer && { Address: known.server.url, Account: known.server.admin }),
    ...(form === 'server-settings' && { 'Server name (SNI)': `name-${n}.example.org` }),
  }
}

export const submitButton = (form: Locator) => form.locator('.dialog-buttons button[type=submit]').last()

const texts = 'input:is(:not([type]), [type=text], [type=password], [type=date]), textarea'

/** Fills in a form so that it can be sent. A field without an entry keeps its value. */
export async function fill(page: Page, form: Locator) {
  await choose(page, form.locator('input[aria-haspopup][placeholder^="Choose"]'))

  const name = (await form.getAttribute('name'))!
  if (name === 'user-access') await addGroup(page, form)

  // The other kinds need a server to be set up first.
  for (const kind of await form.getByText(/^(Webhook|OpenID Connect)$/).all()) await kind.click()

  const values = entries(name)
  for (const field of await form.locator(texts).filter({ visible: true }).all()) {
    const label = await field.evaluate((input: HTMLInputElement) =>
      input.disabled ? '' : input.labels?.[0]?.textContent,
    )
    const value = /^Type (.*) to confirm$/.exec(label ?? '')?.[1] ?? values[label ?? '']
    if (value !== undefined) await field.fill(value)
  }

  // What is still missing is a choice.
  const choices = form.locator(
    'input[aria-haspopup], input[type=radio]:not(:checked), input[type=checkbox]:not(:checked)',
  )
  for (let at = 0; !(await becomesReady(page, form)) && at < (await choices.count()); at++)
    await choose(page, choices.nth(at))
}

/** Adds the next group, because the form sends nothing if the groups stay the same. */
async function addGroup(page: Page, form: Locator) {
  await form.getByLabel('Groups', { exact: true }).first().click()
  await page.getByRole('option').first().click()
  await page.evaluate(() => (document.activeElement as HTMLElement).blur())
}

/** A preview may come after a pause in the typing. */
async function becomesReady(page: Page, form: Locator): Promise<boolean> {
  const isReady = submitButton(form).and(page.locator(':enabled'))
  await settle(page)
  await isReady.waitFor({ timeout: 700 }).catch(() => {})
  await settle(page)

  return (await isReady.count()) > 0
}

/** Ticks a box, or takes a fixture or the first option of a list. */
async function choose(page: Page, fields: Locator) {
  for (const field of await fields.filter({ visible: true }).and(page.locator(':enabled')).all()) {
    const opensList = await field.getAttribute('aria-haspopup')
    if (opensList && (await field.inputValue())) continue

    const options = page.getByRole('option')
    if (!opensList || (await options.count()) === 0) await field.evaluate((input: HTMLElement) => input.click())
    await settle(page)
    if (!opensList) continue

    const preferred = options.filter({ hasText: /^(aa-files|aa-client|aa-group|manager-|sesam-2)/ })
    await ((await preferred.count()) > 0 ? preferred : options).evaluateAll((all: HTMLElement[]) => all[0]?.click())
    await page.evaluate(() => (document.activeElement as HTMLElement).blur())
    await settle(page)
  }
}
