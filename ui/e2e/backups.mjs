import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, until } from './lib.mjs'

/** Creates a tree whose backup takes a few seconds. */
function tree() {
  const dir = mkdtempSync(join(tmpdir(), 'bcm-e2e-'))
  const source = join(dir, 'source')
  for (let i = 0; i < 40; i++) {
    mkdirSync(join(source, `folder-${i}`), { recursive: true })
    for (let k = 0; k < 50; k++) writeFileSync(join(source, `folder-${i}`, `file-${k}`), randomBytes(20_000))
  }
  writeFileSync(join(source, 'note.txt'), 'this text is restored unchanged\n')
  return { dir, source }
}

/** Runs a backup, then finds, browses, restores and deletes it. */
export async function backups(report, window, grid) {
  const { page } = window
  const { dir, source } = tree()
  const task = `e2e-${Date.now().toString(36)}`
  let id = ''
  try {
    const client =
      (await grid.ask('GET', '/v1/clients?limit=1')).items[0]?.name ??
      (await grid.ask('POST', '/v1/clients', { name: 'e2e' })).name
    await grid.ask('POST', '/v1/tasks', { name: task, client, source: { paths: [source] }, allow_overlap: true })
    await steps()
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }

  async function steps() {
    await report.check('a task is backed up', async () => {
      await window.go('/backups')
      await page.getByRole('button', { name: 'Run backup' }).click()
      await page.getByRole('dialog').getByPlaceholder('Choose a task').click()
      await page.getByRole('option', { name: task }).click()
      await window.picture('backup-run')
      await page.getByRole('dialog').getByRole('button', { name: 'Run', exact: true }).click()
      await page.waitForURL(/\/backups\/[a-z0-9]{26}$/)
      id = page.url().split('/').at(-1)
    })
    await report.check('the page shows the progress and the result without a reload', async () => {
      await page.evaluate(() => (window.untouched = true))
      await page
        .getByRole('heading', { name: 'Progress' })
        .waitFor({ timeout: 3000 })
        .catch(() => {}) // it may already have finished
      await window.picture('backup-running')
      await page.locator('.backup .card-head .badge', { hasText: 'Succeeded' }).waitFor({ timeout: 90_000 })
      await page.getByText('2,001', { exact: true }).waitFor()
      expect(await page.evaluate(() => window.untouched === true), 'the page was reloaded')
      await window.accessible()
      await window.picture('backup-done')
    })
    await report.check('the backup is found by status, task and ID', async () => {
      await page.getByRole('link', { name: 'Backups' }).first().click()
      await window.filter('Status', 'Succeeded')
      await page.locator(`.grid-row[data-id="${id}"]`).waitFor()
      await window.filter('Task', task)
      await window.count(1)
      await page.getByRole('button', { name: 'Clear', exact: true }).click()
      await window.search(id)
      await window.count(1)
      await window.filter('Status', 'Failed')
      await page.getByText('No backups match these filters').waitFor()
      await page.getByRole('button', { name: 'Clear', exact: true }).first().click()
      await window.row(task).first().waitFor()
      await window.picture('backups')
    })
    await report.check('the files of the backup are browsed', async () => {
      await window.row(task).first().click()
      await page.getByRole('button', { name: 'Browse files' }).click()
      await page.getByRole('button', { name: 'folder-7', exact: true }).click()
      await page.getByText('file-49').waitFor()
      await window.accessible()
      await window.picture('browse')
      await page.getByRole('navigation', { name: 'Path' }).getByRole('button', { name: 'All' }).click()
      await page.getByText('note.txt').waitFor()
    })
    await report.check('one file is restored unchanged', async () => {
      const target = join(dir, 'restored')
      await page.getByRole('checkbox', { name: 'Select note.txt' }).check()
      await page.getByRole('region', { name: 'Selected rows' }).getByRole('button', { name: 'Restore' }).click()
      const dialog = page.getByRole('dialog')
      await dialog.getByLabel('Folder on a node').check()
      await dialog.getByPlaceholder('Choose a node').click()
      await page.getByRole('option').first().click()
      await dialog.getByLabel('Folder', { exact: true }).fill(target)
      await window.picture('restore')
      await dialog.getByRole('button', { name: 'Restore', exact: true }).click()
      await dialog.getByText('Succeeded').waitFor()
      await dialog.getByRole('button', { name: 'Close' }).last().click()
      const restored = await until('the file is restored', () => read(join(target, 'note.txt')))
      expect(restored === readFileSync(join(source, 'note.txt'), 'utf8'), restored)
    })
    await report.check('the backup is deleted after a confirmation', async () => {
      await window.go(`/backups/${id}`)
      await page.getByRole('button', { name: 'Delete…' }).click()
      await page.getByLabel(/to confirm/).fill('delete 1')
      await window.picture('backup-delete')
      await page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).click()
      await page.waitForURL(/\/backups$/)
      await window.filter('Status', 'Deleted')
      await page.locator(`.grid-row[data-id="${id}"]`).waitFor()
      expect((await grid.ask('GET', `/v1/backups/${id}`)).status === 'deleted', 'the server still has it')
    })
    await report.check('the backup comes out of the bin', async () => {
      await window.go(`/backups/${id}`)
      await page.getByText('It stays in the bin until').waitFor()
      await window.picture('backup-in-bin')
      await page.getByRole('button', { name: 'Undelete', exact: true }).click()
      await page.getByText('The retention spares it until').waitFor()
      expect((await grid.ask('GET', `/v1/backups/${id}/files`)).items.length > 0, 'it has no files')
    })
    await report.check('a backup in the bin is deleted for good', async () => {
      await grid.ask('DELETE', `/v1/backups/${id}`)
      await window.go('/backups')
      await window.filter('Status', 'In the bin')
      await page.locator(`.grid-row[data-id="${id}"]`).getByRole('checkbox').check()
      await window.picture('bin')
      await page.getByRole('button', { name: 'Delete for good' }).click()
      await page.getByText('The prunes of the next days free about').waitFor()
      await page.getByLabel(/to confirm/).fill('delete 1')
      await window.picture('bin-empty')
      await page.getByRole('dialog').getByRole('button', { name: 'Delete for good' }).click()
      await page.getByText('1 backup deleted for good.').waitFor()
      expect(!(await grid.ask('GET', `/v1/backups/${id}?consistent=true`)).bin_until, 'it is still in the bin')
    })
  }
}

function read(path) {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
}
