import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, until } from './lib.mjs'

/** Finds a file and its versions, restores several files after a dry run, and runs a restore drill. */
export async function restores(report, window, grid) {
  const { page } = window
  const dir = mkdtempSync(join(tmpdir(), 'bcm-e2e-restore-'))
  const source = join(dir, 'source')
  const target = join(dir, 'target')
  const name = `e2e-files-${Date.now().toString(36)}`
  const file = `${name}.txt`
  const dialog = page.getByRole('dialog')
  try {
    mkdirSync(join(source, 'sub'), { recursive: true })
    writeFileSync(join(source, file), 'first\n')
    writeFileSync(join(source, 'sub', 'other.txt'), 'other\n')
    const client = (await grid.ask('POST', '/v1/clients', { name })).name
    await grid.ask('POST', '/v1/tasks', { name, client, source: { paths: [source] }, allow_overlap: true })
    await backedUp(1)
    writeFileSync(join(source, file), 'second, longer\n')
    await backedUp(2)
    await steps(client)
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }

  async function backedUp(n) {
    await grid.ask('POST', '/v1/backups', { task: name })
    await until(
      `backup ${n} is stored`,
      async () => (await grid.ask('GET', `/v1/backups?task=${name}&status=succeeded`)).total === n,
      90_000,
    )
  }

  async function steps(client) {
    await report.check('a file is found by part of its name', async () => {
      await page.keyboard.press('Control+K')
      await page.getByRole('textbox', { name: 'Search' }).fill(file)
      await page.keyboard.press('Enter')
      await page.getByText(/^2 files found/).waitFor()

      await window.go(`/find?client=${client}`)
      await page.getByLabel('Name').fill(name)
      await page.getByRole('button', { name: 'Search', exact: true }).click()
      await page
        .getByRole('link', { name: join(source, file), exact: true })
        .first()
        .waitFor()
      await page.getByText('2 of 2 backups searched.').waitFor()
      await window.accessible()
      await window.fits()
      await window.picture('find')
    })
    await report.check('its history lists both versions', async () => {
      await page.getByRole('button', { name: 'History' }).first().click()
      await dialog.getByRole('link', { name: 'Download' }).nth(1).waitFor()
      await window.accessible()
      await window.picture('history')
      await page.keyboard.press('Escape')
    })
    await report.check('a dry run of several files writes nothing', async () => {
      const newest = (await grid.ask('GET', `/v1/backups?task=${name}&sort=-created_at&limit=1`)).items[0]
      await window.go(`/backups/${newest.id}/browse`)
      await page.getByRole('checkbox', { name: 'Select all' }).check()
      await page.getByRole('region', { name: 'Selected rows' }).getByRole('button', { name: 'Restore' }).click()
      await dialog.getByLabel('Folder on a node').check()
      await dialog.getByPlaceholder('Choose a node').click()
      await page.getByRole('option').first().click()
      await dialog.getByLabel('Folder', { exact: true }).fill(target)
      await dialog.getByRole('button', { name: 'Dry run' }).click()
      await dialog.getByText(/nothing was written.*would change: .*new/).waitFor()
      await dialog.getByRole('heading', { name: /^Dry run: restore/ }).waitFor()
      await window.accessible()
      await window.picture('restore-tried')
      expect(content(join(target, file)) === undefined, 'the dry run has written files')
    })
    await report.check('the files are restored together, and the restore is listed', async () => {
      await dialog.getByRole('button', { name: 'Back' }).click()
      await dialog.getByRole('button', { name: 'Restore', exact: true }).click()
      await dialog.getByText('Succeeded').waitFor()
      await dialog.getByRole('button', { name: 'Close' }).last().click()
      expect(content(join(target, file)) === 'second, longer\n', 'the file has the wrong content')
      expect(content(join(target, 'sub', 'other.txt')) === 'other\n', 'the folder was not restored')
      await page.getByRole('link', { name: 'Restores' }).first().click()
      await window.row(client).first().waitFor()
      await window.row(client).first().click()
      await dialog.getByText(target).waitFor()
      await window.accessible()
      await window.picture('restores')
      await page.keyboard.press('Escape')
    })
    await report.check('an exact restore removes a later file after a preview', async () => {
      const later = join(source, 'sub', 'later.txt')
      writeFileSync(later, 'later\n')
      const newest = (await grid.ask('GET', `/v1/backups?task=${name}&sort=-created_at&limit=1`)).items[0]
      await window.go(`/backups/${newest.id}/browse`)
      await page.getByRole('checkbox', { name: 'Select all' }).check()
      await page.getByRole('region', { name: 'Selected rows' }).getByRole('button', { name: 'Restore' }).click()
      await dialog.getByText('Existing files, owners and readers').click()
      await dialog.getByLabel('Replace, and remove later files').check()
      await dialog.getByText(join(source, 'sub'), { exact: true }).waitFor()
      await window.picture('restore-exact')

      await dialog.getByRole('button', { name: 'Preview' }).click()
      await dialog.getByText(later).waitFor()
      await window.accessible()
      await window.picture('restore-exact-preview')
      expect(content(later) === 'later\n', 'the preview has removed the file')

      await dialog.getByRole('button', { name: 'Restore and remove' }).click()
      await dialog.getByText('Succeeded').waitFor()
      expect(content(later) === undefined, 'the later file is still there')
    })

    await report.check('the restore is undone from its page, after a preview', async () => {
      const later = join(source, 'sub', 'later.txt')
      const restore = (await grid.ask('GET', '/v1/restores?sort=-created_at&limit=1')).items[0]
      await window.go(`/restores?job=${restore.id}`)
      await dialog.getByRole('button', { name: 'Undo' }).waitFor()
      await window.picture('restore-undoable')
      await dialog.getByRole('button', { name: 'Undo' }).click()
      await dialog.getByRole('list', { name: 'Files that would change' }).getByText(later).waitFor()
      await window.accessible()
      await window.picture('restore-undo-preview')
      expect(content(later) === undefined, 'the preview has written the file')

      await dialog.getByRole('button', { name: 'Put the files back' }).click()
      await dialog.getByRole('region', { name: 'Undo' }).getByText('Succeeded').waitFor()
      await window.picture('restore-undone')
      expect(content(later) === 'later\n', 'the removed file is not back')
    })

    await report.check('the choice to replace files ends with its dialog', async () => {
      const newest = (await grid.ask('GET', `/v1/backups?task=${name}&sort=-created_at&limit=1`)).items[0]
      const restore = page.getByRole('region', { name: 'Selected rows' }).getByRole('button', { name: 'Restore' })
      await window.go(`/backups/${newest.id}/browse`)
      await page.getByRole('checkbox', { name: 'Select all' }).check()
      await restore.click()
      await dialog.getByText('Existing files, owners and readers').click()
      await dialog.getByLabel('Replace', { exact: true }).check()
      await page.keyboard.press('Escape')
      await dialog.waitFor({ state: 'hidden' })

      await page.getByRole('checkbox', { name: 'Select all' }).check()
      await restore.click()
      await dialog.getByText('Keep. Only missing files are restored.').waitFor()
      await page.keyboard.press('Escape')
    })
    await report.check('a folder is downloaded as an archive', async () => {
      const newest = (await grid.ask('GET', `/v1/backups?task=${name}&sort=-created_at&limit=1`)).items[0]
      await window.go(`/backups/${newest.id}/browse`)
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        page.getByRole('link', { name: 'Download as tar.gz' }).click(),
      ])
      const packed = readFileSync(await download.path())
      expect(packed[0] === 0x1f && packed[1] === 0x8b, 'the archive is not in gzip format')
    })
    await report.check('a backup shows its log and the signed report of a restore drill', async () => {
      const newest = (await grid.ask('GET', `/v1/backups?task=${name}&sort=-created_at&limit=1`)).items[0]
      await window.go(`/backups/${newest.id}`)
      await page
        .getByRole('list', { name: 'Log entries' })
        .getByText(/succeeded/)
        .waitFor()
      await page.getByRole('button', { name: 'Run restore drill' }).click()
      await page.getByText(/2 files restored and identical/).waitFor()
      await window.accessible()
      await window.picture('backup-proof')
      await page.getByRole('link', { name: 'Restore drill', exact: true }).first().click()
      await dialog.getByText('with a certificate of this cluster').waitFor()
      await window.accessible()
      await window.picture('drill')
      await page.keyboard.press('Escape')
    })
  }
}

function content(path) {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
}
