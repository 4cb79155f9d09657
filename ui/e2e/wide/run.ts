// Starts a grid of its own, and goes through all forms, bulk actions and roles of the console in Chromium:
//   node e2e/wide/run.ts [--json] [roles] [jobs] [forms] [bulk]
// Without a name, it runs all parts. It needs root and PostgreSQL. BCM_VERBOSE prints what the console has said.
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startDev } from '../dev.mjs'
import { Grid } from '../grid.mjs'
import { expect, launch } from '../lib.mjs'
import { Report } from '../report.mjs'
import { BulkActions, createMany } from './bulk.ts'
import { known } from './fill.ts'
import { createFixtures, shell } from './fixtures.ts'
import { Forms } from './forms.ts'
import { jobs } from './jobs.ts'
import { roles } from './roles.ts'
import { logIn } from './screen.ts'

const report = new Report({ json: process.argv.includes('--json') })
const parts = process.argv.slice(2).filter((argument) => argument !== '--json')
const runs = (part: string) => parts.length === 0 || parts.includes(part)
process.once('SIGTERM', () => process.exit(1))

if (process.getuid?.() !== 0) {
  report.skip('all forms, bulk actions and roles', 'PostgreSQL is started as another user, which needs root')
  process.exit(0)
}

const onExit = (name: string, log: string) => {
  report.fail(`the grid has lost ${name}`, log)
  process.exit(1)
}
const dev = await startDev(onExit, '--managers', '1', '--sesam', '4', '--demo=false')
const grid = new Grid(dev.file, new Set())
const dir = mkdtempSync(join(tmpdir(), 'bcm-wide-'))
const receiver = createServer((_, response) => response.end())
receiver.on('connection', (socket) => socket.setTimeout(1000, () => socket.destroy())) // mail waits for a greeting
await new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve))
const browser = await launch()

try {
  Object.assign(known, {
    password: 'the first long password',
    folder: join(dir, 'files'),
    webhook: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`,
    server: grid.sesam[3],
    serverFolder: join(dev.dir, 'sesam-1'),
  })
  await createFixtures(grid, dir)
  await allParts()
} catch (error) {
  await report.check('the wide tests ran to the end', () => Promise.reject(new Error((error as Error).stack)))
} finally {
  await browser.close()
  await dev.stop()
  receiver.close()
  shell(dir, 'stop_all')
  rmSync(dir, { recursive: true, force: true })
}

console.log(`${report.passed} passed, ${report.failed} failed`)
process.exit(report.failed === 0 ? 0 : 1)

/** Each part leaves less of the grid intact, and approvals can't be turned off again. */
async function allParts() {
  if (runs('roles')) await roles(report, browser, grid)

  const window = await logIn(browser, grid.managers[0].url, { name: 'walker', password: known.password })
  const forms = new Forms(report, window, grid)
  const bulk = new BulkActions(report, window.page, grid)

  if (runs('forms')) await forms.find()
  if (runs('forms')) await forms.sendEachTwice()
  if (runs('jobs')) await jobs(report, window, grid, dir)
  if (runs('bulk')) await createMany(grid)
  if (runs('bulk')) await bulk.tryAllLists()

  await grid.ask('PATCH', '/v1/settings', { approval: { required: true } })
  if (runs('forms')) await forms.sendWithApprovals()
  if (runs('bulk')) await bulk.tryWithApprovals()

  await report.check('the browser logged no errors in the wide tests', async () => {
    expect(window.errors.length === 0, window.errors.join('\n'))
  })
}
