import { execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { programs, startDev } from './dev.mjs'
import { Grid } from './grid.mjs'
import { expect, until, Window } from './lib.mjs'

const oneMachine = ['--managers', '1', '--backup-managers', '1', '--storages', '1', '--sesam', '0', '--demo=false']

const files = {
  'index.md': '# Wiki\n',
  'holidays.ods': 'x'.repeat(18_400),
  'howto/printer.md': 'Switch it off and on.\n',
  'minutes/2026-11.md': 'We need backups.\n',
  'minutes/2026-12.md': 'We have backups.\n',
}

/** Follows the page "The first day" of the manual in a new grid, and takes its pictures. */
export async function firstDay(report, browser) {
  const dev = await startDev((name, log) => report.fail(`the first day has lost ${name}`, log), ...oneMachine)
  const scratch = mkdtempSync(join(tmpdir(), 'web-'))
  const wiki = join(scratch, 'wiki')
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(wiki, name)), { recursive: true })
    writeFileSync(join(wiki, name), text)
  }

  const grid = new Grid(dev.file, new Set())
  const window = await Window.open(browser, dev.file.managers[0].url, { medium: true })
  const day = { report, window, grid, wiki, scratch }
  try {
    saveState(dev.file)
    await protectMachine(day)
    await chooseSchedule(day)
    await getFolderBack(day)
    await addDisk(day)
    await report.check('the first day logs no errors', async () => {
      expect(window.errors.length === 0, window.errors.join('\n'))
    })
  } finally {
    await window.context.close()
    day.agent?.kill()
    await day.agentEnded
    await dev.stop()
    rmSync(scratch, { recursive: true, force: true })
  }
}

/** Does what bcm setup does for the keys. */
function saveState({ managers, ca, admin }) {
  const env = { ...process.env, BCM_ADDR: managers[0].url, BCM_CACERT: ca, BCM_TOKEN: admin.token }
  for (const args of [['set', '--passphrase-file', '-'], ['copy']]) {
    const options = { env, input: 'a long enough passphrase\n', stdio: 'pipe' }
    execFileSync(join(programs, 'bcm'), ['operator', 'state-copies', ...args], options)
  }
}

function awaitBackups(grid, count) {
  const succeeded = async () => (await grid.ask('GET', '/v1/backups?status=succeeded')).total === count
  return until(`${count} backups have succeeded`, succeeded)
}

async function protectMachine(day) {
  const { report, window, grid, wiki, scratch } = day
  const { page } = window
  const dialog = page.getByRole('dialog')

  await report.check('a new grid shows its first steps, and no pages that it has no use for', async () => {
    await window.login(grid.admin)
    await page.getByRole('list', { name: 'First steps' }).waitFor()
    await page.getByText('3 nodes.').waitFor()
    for (const name of ['Servers', 'Approvals'])
      expect((await page.getByRole('link', { name }).count()) === 0, `the navigation has ${name}`)
  })
  await report.check('a machine joins with the line of the console', async () => {
    await page.getByRole('link', { name: 'Add a machine' }).first().click()
    await dialog.getByLabel('Name').fill('web-1')
    await dialog.getByRole('radio', { name: 'Only some folders' }).click()
    await dialog.getByLabel('Paths').fill(wiki)
    await dialog.getByRole('button', { name: 'Show command' }).click()
    const line = await dialog.locator('.secret code').innerText()
    await dialog.getByText('Waiting for it to join…').waitFor()
    await window.picture('first-day-line')

    // The tests of deploy paste the line on real hosts. Here it must not install anything.
    const [, token, flags] = /BCM_JOIN=(\S+) sh \$f (.*)/.exec(line)
    const args = ['agent', ...flags.split(' '), '--data-dir', join(scratch, 'agent')]
    day.agent = spawn(join(programs, 'bcm'), args, { env: { ...process.env, BCM_JOIN: token }, stdio: 'ignore' })
    day.agentEnded = new Promise((resolve) => day.agent.once('exit', resolve))
    process.once('exit', () => day.agent.kill())

    await dialog.getByText('The machine has joined.').waitFor()
    await dialog.getByRole('button', { name: 'Start the first backup' }).click()
    await awaitBackups(grid, 1)
    await dialog.getByRole('button', { name: 'Done' }).click()
  })
  await report.check('a grid of one machine has no problem', async () => {
    await window.go('/')
    await page.getByText(/^4 nodes\. (?!\d+ problem)/).waitFor()
    await page.getByText('1 of 1').first().waitFor()
    await window.picture('first-day-overview')
  })
}

async function chooseSchedule({ report, window, grid }) {
  const { page } = window
  const form = page.getByRole('dialog', { name: /web-1/ })
  const choose = async (name) => {
    await form.getByRole('combobox', { name: 'Schedule' }).click()
    await page.getByRole('option', { name }).click()
  }
  const scheduleIs = (name) =>
    until(`the task runs ${name}`, async () => (await grid.ask('GET', '/v1/tasks/web-1')).schedule === name)

  await report.check('a schedule is made in the form of a task', async () => {
    await window.go('/tasks?edit=web-1')
    await choose('New…')
    const added = page.getByRole('dialog', { name: 'Create schedule' })
    await added.getByLabel('Name').fill('evenings')
    await added.getByRole('button', { name: 'Create schedule' }).click()
    await added.waitFor({ state: 'hidden' })
    expect((await grid.ask('GET', '/v1/tasks/web-1')).schedule === 'nightly', 'the task was saved too early')
    await page.mouse.move(0, 0) // a message stays while the pointer is on it
    await form.getByRole('button', { name: 'Save' }).click()
    await scheduleIs('evenings')
  })
  await report.check('a standard schedule is created when a task first gets it', async () => {
    await window.go('/tasks?edit=web-1')
    await choose('weekly')
    await form.getByRole('list', { name: 'Next runs' }).getByText(/^Sun/).first().waitFor()
    await window.picture('first-day-task')
    await form.getByRole('button', { name: 'Save' }).click()
    await scheduleIs('weekly')
  })
}

async function getFolderBack({ report, window, grid, wiki }) {
  const { page } = window
  const dialog = page.getByRole('dialog')
  const deleted = page.getByRole('region', { name: 'Deleted files' })
  const chooseDate = async (index) => {
    await page.getByRole('combobox', { name: 'Backup of' }).click()
    await page.getByRole('option').nth(index).click()
  }

  await report.check('a deleted folder is shown with its last backup', async () => {
    rmSync(join(wiki, 'minutes'), { recursive: true })
    await grid.ask('POST', '/v1/backups', { task: 'web-1' })
    await awaitBackups(grid, 2)

    await window.go('/clients/web-1')
    await page.getByRole('link', { name: 'Restore…' }).click()
    await deleted.getByRole('row', { name: /minutes.*Last backup/ }).waitFor()
    await window.accessible()
    await window.fits()
    await window.picture('first-day-restore')
  })
  await report.check('another date keeps the path, and a missing folder leads to its last backup', async () => {
    await deleted.getByRole('link', { name: /Last backup/ }).click()
    await page.getByText('2026-12.md').waitFor()
    await window.expecting(/404/, async () => {
      await chooseDate(0)
      await page.getByText('This backup has no such folder').waitFor()
      await window.accessible()
      await window.picture('missing-folder')
    })
    await page.getByRole('link', { name: /Open the last backup that has it/ }).click()
    await page.getByText('2026-12.md').waitFor()
    await page.getByRole('button', { name: 'All' }).click()
    await chooseDate(0)
  })
  await report.check('the deleted folder comes back to its place', async () => {
    await deleted.getByRole('button', { name: 'Restore minutes' }).click()
    await dialog.getByRole('radio', { name: /Original/ }).check()
    await window.picture('restore-deleted')
    await dialog.getByRole('button', { name: 'Restore', exact: true }).click()

    const file = join(wiki, 'minutes/2026-12.md')
    await until('the file is back', () => existsSync(file) && readFileSync(file, 'utf8') === 'We have backups.\n')
  })
}

async function addDisk({ report, window }) {
  const dialog = window.page.getByRole('dialog')

  await report.check('the line for a storage has its name and its disk', async () => {
    await window.go('/nodes?add=node')
    await dialog.getByLabel('Backup manager').uncheck()
    await dialog.getByLabel('Backup storage').check()
    await dialog.getByLabel('Disk').fill('/srv/disk')
    await dialog.getByLabel('Name in the grid').fill('st-1')
    await window.accessible()
    await window.picture('first-day-disk')
    await dialog.getByRole('button', { name: 'Create' }).click()

    const line = await dialog.locator('.secret code').innerText()
    expect(line.endsWith(' sh $f --name st-1 --roles backup-storage --disk /srv/disk'), line)
  })
}
