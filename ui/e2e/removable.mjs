import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { start } from './bucketstorage.mjs'
import { programs } from './dev.mjs'
import { expect, Window } from './lib.mjs'

const name = 'offsite-1'

/** Follows a removable disk through its first turn. A folder that is renamed stands for the disk. */
export async function removable(report, browser, grid) {
  const dir = mkdtempSync(join(tmpdir(), 'bcm-e2e-removable-'))
  const manager = await grid.leader()
  const window = await Window.open(browser, manager.url)
  const row = window.page.getByRole('table', { name: 'Removable disks' }).getByRole('row', { name })

  await window.login(grid.admin)
  await window.visit('/nodes', 'Nodes')
  const stop = await startStorage(grid, dir, new URL(manager.url).hostname)

  try {
    await report.check('a removable disk shows its last update and its newest backup', async () => {
      await row.getByText('it can be unmounted').waitFor()
      const line = await row.innerText()
      expect(!/Never|None|failed/.test(line), line)
      await window.picture('removable-disks')
      await window.accessible()
      await window.fits()
    })
    await report.check('a removable disk that is taken away keeps its details', async () => {
      renameSync(join(dir, 'usb'), join(dir, 'away'))
      await row.getByText('Away').waitFor()
      await row.getByRole('link', { name }).click()
      await window.page.getByRole('dialog').getByText('Newest backup').waitFor()
      await window.picture('removable-disk')
      expect(window.errors.length === 0, window.errors.join('\n'))
    })
  } finally {
    await window.context.close()
    await stop()
    await grid.ask('DELETE', `/v1/nodes/${name}?force=true`)
    rmSync(dir, { recursive: true, force: true })
  }
}

async function startStorage(grid, dir, host) {
  const { command } = await grid.ask('POST', '/v1/join-tokens', { roles: ['backup-storage'] })
  const settings = {
    name,
    roles: ['backup-storage'],
    data_dir: join(dir, 'agent'),
    join: /--join (\S+)/.exec(command)[1].split(','),
    listen: { storage: `${host}:0` },
    advertise_host: host,
    storage: { removable: true, dir: join(dir, 'usb', 'bcm'), reserve: 1 },
  }

  const file = join(dir, 'agent.yaml')
  mkdirSync(join(dir, 'usb'))
  writeFileSync(file, JSON.stringify(settings), { mode: 0o600 })

  return start(join(programs, 'bcm'), ['agent', '--config', file], {})
}
