import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { long, until } from './lib.mjs'

const functions = fileURLToPath(new URL('../../internal/test/testenv/workloads/functions.sh', import.meta.url))

/** Turns a task into one for a real PostgreSQL server, and restores it from a point on the bar, before a gap. */
export async function database(report, window, grid) {
  if (!long || process.getuid() !== 0 || !existsSync('/usr/lib/postgresql')) return

  const { page } = window
  const cwd = mkdtempSync(join(tmpdir(), 'bcm-e2e-db-'))
  const name = `e2e-db-${Date.now().toString(36)}`
  const shell = (script) => execFileSync('bash', ['-c', `. '${functions}'; ${script}`], { cwd })

  try {
    chmodSync(cwd, 0o777)
    await report.check('a database is restored from a point on its bar', check)
  } finally {
    shell('stop_all')
    rmSync(cwd, { recursive: true, force: true })
  }

  async function backUpAfter(script) {
    shell(script)
    const { id } = await grid.ask('POST', '/v1/backups', { task: name })
    await until('the backup has ended', async () => (await grid.ask('GET', `/v1/backups/${id}`)).finished_at)
  }

  async function check() {
    await grid.ask('POST', '/v1/clients', { name })
    await grid.ask('POST', '/v1/tasks', { name, client: name, source: { paths: [cwd] } })
    await window.go(`/tasks?edit=${name}`)
    await page.getByRole('radio', { name: /PostgreSQL/ }).check()
    await page.getByLabel('Connection', { exact: true }).fill(`host=${cwd} user=bcm`)
    await window.picture('database-form')
    await page.getByRole('button', { name: 'Save', exact: true }).click()
    await page.getByText(`Task ${name} updated.`).waitFor()

    await backUpAfter('new_server db --wal-segsize 1; add_rows 2')
    const ended = Date.now()
    await until('the bar has a whole second', () => Date.now() > ended + 2000)
    await backUpAfter('add_rows 1')
    await backUpAfter('configure max_slot_wal_keep_size 2MB; fill_log 5')

    await page.getByText(/^Gap from/).waitFor()
    await page.getByLabel('Restorable times').press('Home')
    await page.getByLabel('New data folder').fill(join(cwd, 'out'))
    await page.getByRole('button', { name: 'Restore', exact: true }).click()
    await page.getByText('Start PostgreSQL with this folder').waitFor()
    await window.picture('database')
    await window.accessible()
    shell('has_rows out 2')

    await window.visit('/tasks', 'Tasks') // closes the drawer, which would cover the next test's links
    await grid.ask('DELETE', `/v1/tasks/${name}`)
  }
}
