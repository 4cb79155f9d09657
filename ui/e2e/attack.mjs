import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, until } from './lib.mjs'

/** The way from the alert about encrypted files to their restore. */
export async function attack(report, window, grid) {
  const { page } = window
  const name = `e2e-attacked-${Date.now().toString(36)}`
  const folder = mkdtempSync(join(tmpdir(), 'attacked-'))
  const files = Array.from({ length: 25 }, (_, i) => join(folder, `offer-${i}.txt`))
  const text = 'An offer for a customer.\n'.repeat(40)

  const backUp = async (content) => {
    for (const file of files) writeFileSync(file, content())
    const { id } = await grid.ask('POST', '/v1/backups', { task: name })
    await until('the backup has ended', async () => (await grid.ask('GET', `/v1/backups/${id}`)).finished_at, 90_000)

    return id
  }

  await report.check('encrypted files are brought back from their alert', async () => {
    await grid.ask('POST', '/v1/clients', { name })
    await grid.ask('POST', '/v1/tasks', { name, client: name, source: { paths: [folder] }, allow_overlap: true })
    await backUp(() => text)
    const suspicious = await backUp(() => randomBytes(text.length))

    await window.go(`/backups/${suspicious}`)
    await page.getByRole('link', { name: 'Restore from the last good backup' }).waitFor()
    await window.picture('attack-backup')

    await window.go('/alerts?q=encrypted')
    await window.row(name).click()
    await window.picture('attack-alert')
    await page.getByRole('button', { name: 'Bring the files back…' }).click()

    const dialog = page.getByRole('dialog', { name: 'Bring the files back' })
    await dialog.getByRole('button', { name: 'Preview' }).click()
    await dialog.getByText('It would change: 25 replaced').waitFor({ timeout: 90_000 })
    await window.accessible()
    await window.picture('attack-preview')
    expect(readFileSync(files[0], 'utf8') !== text, 'the preview has restored a file')

    await dialog.getByRole('button', { name: 'Restore 1 of 1 task' }).click()
    await dialog.getByText(/Succeeded\s*25 replaced/).waitFor({ timeout: 90_000 })
    expect(
      files.every((file) => readFileSync(file, 'utf8') === text),
      'some files are still encrypted',
    )
    await backUp(() => text)
  })

  await grid.ask('PATCH', `/v1/tasks/${name}`, { enabled: false })
  rmSync(folder, { recursive: true })
}
