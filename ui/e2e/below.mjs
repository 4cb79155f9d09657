// Uses the console below a path of a reverse proxy:
//   BCM_PASSWORD=… node e2e/below.mjs https://example.org/backup
// internal/test/e2e runs it with the proxies of the manual.
import { expect, launch, Window } from './lib.mjs'
import { Report } from './report.mjs'

const base = process.argv[2]
const report = new Report()
const browser = await launch()
const window = await Window.open(browser, base)
const { page } = window

await report.check('a deep link leads through the login to its page', async () => {
  await window.expecting(/401/, async () => {
    await window.go('/nodes?status=online')
    await page.waitForURL(/\/backup\/login\?next=/)
  })
  await page.getByLabel('Name').fill('admin')
  await page.getByLabel('Password', { exact: true }).fill(process.env.BCM_PASSWORD)
  await page.getByRole('button', { name: 'Log in' }).click()
  await page.getByRole('heading', { name: 'Nodes' }).waitFor()
  expect(page.url() === `${base}/nodes?status=online`, page.url())
})
await report.check('the page is updated live', () =>
  page.locator('header').getByText('Live', { exact: true }).waitFor(),
)
await report.check('links stay below the path, and survive a reload', async () => {
  await page.getByRole('link', { name: 'Cluster', exact: true }).click()
  await page.getByRole('heading', { name: 'Cluster', exact: true }).waitFor()
  expect(page.url() === `${base}/cluster`, page.url())
  await page.reload()
  await page.getByRole('heading', { name: 'Cluster', exact: true }).waitFor()
})
await report.check('a file is downloaded', async () => {
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Download snapshot' }).click(),
  ])
  expect((await download.failure()) === null, 'the download failed')
})
// Each page has an event stream, and browsers open only six connections to a server that has no HTTP/2.
await report.check('eight pages are open at once', async () => {
  for (let i = 1; i < 8; i++) {
    const other = await window.context.newPage()
    await other.goto(`${base}/cluster`)
    await other.locator('header').getByText('Live', { exact: true }).waitFor()
  }
})
await report.check('the browser logged no errors', async () =>
  expect(window.errors.length === 0, window.errors.join('\n')),
)
await window.picture('below')
await browser.close()
process.exit(report.failed === 0 ? 0 : 1)
