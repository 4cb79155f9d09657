import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BucketStorage, hasMinio } from './bucketstorage.mjs'
import { expect, until, Window } from './lib.mjs'

const client = 'e2e-cloud'

/** Backs up into a real bucket, and follows it through the console until it is given up. */
export async function buckets(report, browser, grid) {
  if (!hasMinio) return report.skip('buckets', 'minio was not found')

  const storage = new BucketStorage()
  const manager = await grid.leader()
  const window = await Window.open(browser, manager.url)

  try {
    await storage.start(grid)
    await backUp(grid, storage)
    await window.login(grid.admin)

    await report.check('a bucket shows its lock and its costs by repository', () => costs(window))
    await report.check('the costs of a bucket fit on a phone', () => phone(browser, grid, manager))
    await report.check('a storage in a bucket has no limit', () => capacity(window, storage))
    await report.check('a verification and a full scrub show their price first', () => fullScrub(window, grid))
    await report.check('a bucket without a storage can be given up', () => giveUp(window, grid, storage))
    await report.check('the pages of buckets logged no errors', async () => {
      expect(window.errors.length === 0, window.errors.join('\n'))
    })
  } finally {
    await window.context.close()
    await storage.stop()
  }
}

async function backUp(grid, storage) {
  const source = join(storage.dir, 'source')
  mkdirSync(source)
  writeFileSync(join(source, 'data'), randomBytes(3 << 20))

  await grid.ask('POST', '/v1/clients', { name: client, copies: 1, placement: { storages: { sites: ['cloud'] } } })
  await grid.ask('POST', '/v1/backups', { client, source: { paths: [source] }, allow_overlap: true })

  const uploaded = async () => (await grid.ask('GET', `/v1/bucket-costs?repository=${client}`)).items[0]?.use
  await until('the storage has reported the upload', async () => (await uploaded())?.uploaded_bytes > 3 << 20, 90_000)
}

async function openBucket(window) {
  await window.go('/buckets')
  await window.row('vault/bcm').click()

  const table = window.page.getByRole('table', { name: /^Costs in/ })
  await table.getByRole('link', { name: client }).waitFor()
  await window.accessible()

  return table
}

async function costs(window) {
  const { page } = window
  await window.go('/buckets')
  await page.getByText(/USD so far this month/).waitFor()

  const line = await window.row('vault/bcm').innerText()
  for (const want of ['Healthy', 'cloud-1', 'Compliance, 30 days', 'USD'])
    expect(line.includes(want), `got the row "${line}", want ${want} in it`)
  await window.picture('buckets')

  const table = await openBucket(window)
  const row = table.getByRole('row', { name: client })
  await row
    .getByRole('cell', { name: /^3\.\d\d MiB$/ })
    .first()
    .waitFor()
  await window.picture('bucket')

  await page.getByText('Last month').click()
  await row.getByRole('cell', { name: '0.00 USD' }).waitFor()
}

async function phone(browser, grid, manager) {
  const window = await Window.open(browser, manager.url, { small: true, dark: true })
  await window.login(grid.admin)

  const { x, width } = await (await openBucket(window)).boundingBox()
  await window.picture('bucket-phone')
  await window.context.close()
  expect(x + width <= 390, `got a table that ends at ${x + width} px, want at most 390`)
}

async function capacity(window, storage) {
  const { page } = window
  await window.go('/')
  await page.getByText(/plus .* in buckets/).waitFor()
  await window.picture('overview-with-bucket')

  await window.go(`/nodes?node=${storage.name}`)
  await page.getByText(/MiB used, no limit/).waitFor()
  await window.picture('node-in-bucket')
  await page.getByRole('link', { name: 'vault/bcm' }).click()
  await page.getByRole('heading', { name: 'Costs' }).waitFor()
}

async function fullScrub(window, grid) {
  const { page } = window
  await window.go(`/repositories?repository=${client}`)
  await page.getByText(/this month: \d+ requests/).waitFor()
  await window.picture('repository-in-bucket')

  await page.getByRole('button', { name: 'Verify all data' }).click()
  await page.getByText(/The verification downloads up to 3\.\d\d MiB/).waitFor()
  await page.getByRole('button', { name: 'Cancel' }).click()

  await page.getByRole('button', { name: 'Full scrub…' }).click()
  await page.getByText(/downloads 3\.\d\d MiB for less than 0\.01 USD/).waitFor()
  await window.picture('full-scrub')
  await page.getByRole('button', { name: 'Start full scrub' }).click()

  const scrubs = () => grid.ask('GET', `/v1/jobs?kind=scrub&status=succeeded&repository=${client}`)
  await until('the full scrub has succeeded', async () => (await scrubs()).items.some((job) => job.full))
}

async function giveUp(window, grid, storage) {
  const { page } = window
  await storage.stopAgent()
  await grid.ask('DELETE', `/v1/nodes/${storage.name}?force`)

  await window.go('/buckets')
  await window.row('No storage').click()
  await page.getByText('cloud-1 (removed)').waitFor()
  await window.picture('bucket-without-storage')

  await page.getByRole('button', { name: 'Give up…' }).click()
  await page.getByLabel(/to confirm/).fill('vault/bcm')
  await page.getByRole('button', { name: 'Give up', exact: true }).click()
  await page.getByText('No buckets yet').waitFor()
}
