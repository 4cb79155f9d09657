import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, until } from './lib.mjs'

/** Gives a task two readers in its form, and finds them on the page of its backup. */
export async function readers(report, window, grid) {
  const { page } = window
  const source = mkdtempSync(join(tmpdir(), 'bcm-e2e-readers-'))
  const name = `e2e-readers-${Date.now().toString(36)}`

  try {
    for (let i = 0; i < 8; i++) {
      mkdirSync(join(source, `folder-${i}`))
      for (let k = 0; k < 10; k++) writeFileSync(join(source, `folder-${i}`, `file-${k}`), `${i} ${k}\n`)
    }

    await grid.ask('POST', '/v1/clients', { name })
    await grid.ask('POST', '/v1/tasks', { name, client: name, source: { paths: [source] }, allow_overlap: true })
    await report.check('a backup with two readers shows the work of each', check)
  } finally {
    rmSync(source, { recursive: true, force: true })
  }

  async function check() {
    await window.go(`/tasks?edit=${name}`)
    await page.getByText('Nodes, limits and commands').click()
    await page.getByLabel('Readers', { exact: true }).fill('2')
    await page.getByRole('button', { name: 'Save', exact: true }).click()
    await page.getByText('up to 2', { exact: true }).waitFor()

    const { id } = await grid.ask('POST', '/v1/backups', { task: name })
    await window.go(`/backups/${id}`)
    await until('the backup has ended', async () => (await grid.ask('GET', `/v1/backups/${id}`)).finished_at, 90_000)

    const division = await grid.ask('GET', `/v1/backups/${id}/division`)
    expect(division.divided, `got "${division.reason}", want a divided backup`)
    await page.getByText(`${division.parts_done} of ${division.parts} parts done`).waitFor()

    const table = page.getByRole('table', { name: 'Readers' })
    for (const { node } of division.readers) await table.getByRole('link', { name: node }).waitFor()
  }
}
