// Starts a grid with the programs of `make build`, and drives its console in Chromium:
//   node e2e/run.mjs [--json] [--quick]
// With --quick, it only logs in, backs up, restores, and kills the leader.
// Prints one line for each check and exits with 1 if one failed. BCM_SHOTS sets a folder for
// screenshots, and BCM_CHROMIUM the browser to use.
import { approvals } from './approvals.mjs'
import { attack } from './attack.mjs'
import { backups } from './backups.mjs'
import { buckets } from './buckets.mjs'
import { clients } from './clients.mjs'
import { daily } from './daily.mjs'
import { database } from './database.mjs'
import { startDev } from './dev.mjs'
import { firstDay } from './firstday.mjs'
import { Grid } from './grid.mjs'
import { leader } from './leader.mjs'
import { expect, launch, Window } from './lib.mjs'
import { logins } from './logins.mjs'
import { looks } from './looks.mjs'
import { nodes } from './nodes.mjs'
import { operate } from './operate.mjs'
import { protection } from './protection.mjs'
import { readers } from './readers.mjs'
import { removable } from './removable.mjs'
import { Report } from './report.mjs'
import { restores } from './restores.mjs'
import { scroll } from './scroll.mjs'
import { servers } from './servers.mjs'
import { firstTask, tasks } from './tasks.mjs'
import { users } from './users.mjs'

const report = new Report({ json: process.argv.includes('--json') })
const quick = process.argv.includes('--quick')
const killed = new Set() // names of the nodes that the tests have ended
process.once('SIGTERM', () => process.exit(1))

const dev = await startDev((name, log) => {
  if (killed.has(name)) return
  report.fail(`the grid has lost ${name}`, log)
  process.exit(1)
})
const grid = new Grid(dev.file, killed)
const browser = await launch()
try {
  await grid.withoutServers()
  const manager = await grid.follower()
  const window = await Window.open(browser, manager.url)
  await login(window)
  await (quick ? backups(report, window, grid) : allPages(window, manager))
  await report.check('the browser logged no errors', async () => {
    expect(window.errors.length === 0, window.errors.join('\n'))
  })
  await window.context.close()
  if (!quick) await removable(report, browser, grid)
  await leader(report, browser, grid)
  if (!quick) {
    await buckets(report, browser, grid) // late, because other clients may move to its storage
    await scroll(report, browser)
    await firstDay(report, browser)
  }
} catch (error) {
  await report.check('the tests ran to the end', () => Promise.reject(error))
} finally {
  await browser.close()
  await dev.stop()
}

console.log(`${report.passed} passed, ${report.failed} failed`)
process.exit(report.failed === 0 ? 0 : 1)

async function allPages(window, manager) {
  await nodes(report, window, grid)
  await users(report, window, grid)
  await firstTask(report, browser, grid, manager)
  await tasks(report, window, grid)
  await backups(report, window, grid)
  await restores(report, window, grid)
  await readers(report, window, grid)
  await database(report, window, grid)
  await clients(report, window, grid)
  await protection(report, window, grid)
  await daily(report, window, grid)
  await attack(report, window, grid)
  await approvals(report, window, grid, browser, manager)
  await servers(report, window, grid)
  await operate(report, window, grid)
  await logins(report, window, grid, manager)
  await looks(report, browser, grid, manager)
}

async function login(window) {
  const { page } = window
  await report.check('the page has a security policy with a nonce and is not cached', async () => {
    const answer = await window.go('/login')
    const headers = answer.headers()
    expect(
      /style-src 'self' 'nonce-[^']{16,}'/.test(headers['content-security-policy'] ?? ''),
      headers['content-security-policy'],
    )
    expect(headers['cache-control'] === 'no-store', headers['cache-control'])
  })
  await report.check('the login page shows which manager responds', async () => {
    await window.expecting(/401/, async () => {
      await window.go('/nodes?status=offline')
      await page.waitForURL(/\/login\?next=/)
    })
    await page.getByText(/Connected to manager-\d\. Leader: manager-\d\./).waitFor()
    await window.accessible()
    await window.picture('login')
  })
  await report.check('a wrong name and a wrong password give the same error', async () => {
    await window.expecting(/401/, async () => {
      for (const name of [grid.admin.name, 'nobody']) {
        await page.getByLabel('Name').fill(name)
        await page.getByLabel('Password', { exact: true }).fill('wrong')
        await page.getByRole('button', { name: 'Log in' }).click()
        await page.getByText('Wrong name or password.').waitFor()
      }
    })
  })
  await report.check('the correct password opens the overview with live updates', async () => {
    await window.login(grid.admin)
    await page.locator('header').getByText('Live', { exact: true }).waitFor()
    await page.getByText(`${grid.members.length} nodes.`, { exact: false }).first().waitFor()
  })
  await report.check('the cluster page shows all nodes of a small grid and the leader', async () => {
    await window.visit('/cluster', 'Cluster')
    const card = page.locator('section', { has: page.getByRole('heading', { name: 'Topology' }) })
    for (const { name } of grid.members) await card.getByRole('link', { name }).waitFor()
    const leads = card.getByRole('link', { name: /leader/ })
    expect((await leads.innerText()).includes(await grid.leaderName()), `the topology shows ${await leads.innerText()}`)
  })
}
