import { expect, until } from './lib.mjs'
import { moves } from './moves.mjs'
import { people } from './people.mjs'
import { serverPage } from './serverpage.mjs'
import { together } from './together.mjs'

/** SEP sesam servers: added, browsed, managed, synced and made standalone again. */
export async function servers(report, window, grid) {
  const { page } = window
  const [server, second] = grid.sesam
  if (!server) return report.skip('SEP sesam servers', 'this grid has none')

  const state = async () => (await grid.ask('GET', '/v1/sync')).items.find((s) => s.node === server.name)

  await report.check('a SEP sesam server is added after its certificate was trusted', async () => {
    await window.go('/servers')
    await page.getByRole('button', { name: 'Add SEP sesam server' }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByRole('textbox', { name: 'Name', exact: true }).fill(server.name)
    await dialog.getByRole('textbox', { name: 'Address' }).fill(server.url)
    await dialog.getByRole('textbox', { name: 'Account' }).fill(server.admin)
    await dialog.getByRole('textbox', { name: 'Password', exact: true }).fill(server.password)
    await window.expecting(/422/, async () => {
      await dialog.getByRole('button', { name: 'Show certificate' }).click()
      await dialog.getByText(/([0-9a-f]{4} ){15}[0-9a-f]{4}/).waitFor()
    })
    expect(!(await state()), 'it was added before its certificate was trusted')
    await window.accessible()
    await window.picture('server-certificate')
    await dialog.getByRole('button', { name: 'Back' }).click()
    await dialog.getByRole('textbox', { name: 'Password', exact: true }).fill('wrong')
    await dialog.getByRole('button', { name: 'Show certificate' }).click()
    await window.expecting(/422/, async () => {
      await dialog.getByRole('button', { name: 'Trust and add server' }).click()
      await dialog.getByText("refuses the account's login").waitFor()
    })
    expect(!(await state()), 'it was added with a wrong password')
    await window.picture('server-wrong-password')
    await dialog.getByRole('textbox', { name: 'Password', exact: true }).fill(server.password)
    await dialog.getByRole('button', { name: 'Show certificate' }).click()
    await dialog.getByRole('button', { name: 'Trust and add server' }).click()
    await page.getByRole('heading', { name: server.name, level: 1 }).waitFor()
    await until(
      'the server is monitored',
      async () => (await grid.ask('GET', `/v1/nodes/${server.name}`)).server.carrier !== '',
    )
    await page.locator('.details').getByText('manager-').first().waitFor()
    await window.accessible()
    await window.picture('server-added')
  })
  await report.check('its objects are listed by type and found by name', async () => {
    await page.getByRole('link', { name: 'Objects' }).click()
    await page.getByRole('heading', { name: `Objects of ${server.name}` }).waitFor()
    for (const kind of ['user', 'client', 'task', 'result']) {
      const list = () => grid.ask('GET', `/v1/nodes/${server.name}/objects?kind=${kind}&sort=name`)
      await until(`its ${kind}s are read`, async () => (await list()).total > 0)
      const { items, total } = await list()
      await page.getByRole('tab', { name: `${kind[0].toUpperCase()}${kind.slice(1)}s` }).click()
      await window.count(total)
      await window.search(items[0].name)
      await window.row(items[0].name).first().waitFor()
    }
    await window.accessible()
    await window.picture('server-objects')
  })
  await report.check('its tasks can be run, and its backups are listed', async () => {
    const { items, total } = await grid.ask('GET', `/v1/tasks?origin=${server.name}`)
    expect(total > 0, 'the server has no task')
    await window.go(`/tasks?origin=${server.name}&task=${items[0].id}`)
    await window.count(total)
    const drawer = page.getByRole('dialog')
    await drawer.getByText('Read-only: change it on the SEP sesam server').waitFor()
    expect(await drawer.getByRole('button', { name: 'Remove…' }).isDisabled(), 'it can be removed')
    await drawer.getByRole('button', { name: 'Run now' }).click()
    await page.getByText('1 backup started.').waitFor()
    await window.accessible()
    await window.picture('server-task')
    await window.go(`/backups?origin=${server.name}`)
    await window.row(items[0].name).first().waitFor()
    await page.locator('.grid-body').getByText(`on ${server.name}`).first().waitFor()
    await window.accessible()
    await window.picture('server-backups')
    await window.row(items[0].name).first().click()
    await page.getByText('Saveset ID').waitFor()
    expect((await page.getByRole('button', { name: 'Restore' }).count()) === 0, 'it can be restored')
    await page.getByRole('heading', { name: 'Result' }).waitFor()
    await window.accessible()
    await window.picture('server-backup')
  })
  await report.check('managing the server shows a preview, and takes it over by default', async () => {
    await window.go(`/nodes?node=${server.name}`)
    await page.getByRole('button', { name: 'Manage…' }).click()
    const dialog = page.getByRole('dialog', { name: `Manage ${server.name}` })
    expect(await dialog.getByRole('radio', { name: 'Take over' }).isChecked(), 'a take-over is not the default')
    await dialog.getByRole('radio', { name: 'Disable' }).check()
    await dialog.getByText(/\d+ to disable/).waitFor()
    await dialog.getByRole('radio', { name: 'Take over' }).check()
    await dialog.getByText(/\d+ to import/).waitFor()
    expect((await dialog.getByText(/\d+ to disable/).count()) === 0, 'objects to take over would be disabled')
    await window.accessible()
    await window.picture('server-manage')
    await dialog.getByRole('button', { name: 'Manage server' }).click()
    await dialog.waitFor({ state: 'hidden' })
    await until('the server lacks only passwords', async () => (await state()).status === 'waiting')
  })
  await report.check('the server lacks the passwords of earlier users, and a new user is added to it', async () => {
    await window.go('/sync')
    await window.row(server.name).getByText('Passwords missing').waitFor()
    await grid.ask('POST', '/v1/users', { name: 'sync-e2e', password: 'correct horse battery', groups: ['Operators'] })
    await until('the user is on the server', async () => {
      const { items } = await grid.ask('GET', `/v1/nodes/${server.name}/objects?kind=user&q=sync-e2e`)
      return items.length > 0
    })
    await window.row(server.name).click()
    await page.getByRole('dialog').getByText('No differences.').waitFor()
    await window.accessible()
    await window.picture('sync-drawer')
  })
  await report.check('the server is synced after a preview', async () => {
    await page.getByRole('dialog').getByRole('button', { name: 'Sync now' }).click()
    const dialog = page.getByRole('dialog', { name: `Sync ${server.name}` })
    await dialog.getByText('no changes').waitFor()
    await dialog.getByRole('button', { name: 'Sync now' }).click()
    await page.getByText('Sync of 1 server started.').waitFor()
    await until('the server lacks only passwords', async () => (await state()).status === 'waiting')
  })
  await serverPage(report, window, grid, server)
  await people(report, window, grid, second)
  await moves(report, window, grid, server.name, second.name)
  await together(report, window, grid, second.name)
  await grid.ask('DELETE', `/v1/nodes/${second.name}?force=true`)
  await grid.ask('PATCH', '/v1/clients/mover', { retired: true }) // it has lost its server, and would raise an alert
  await report.check('the server is made standalone after its name was typed', async () => {
    await window.go(`/nodes?node=${server.name}`)
    await page.getByRole('button', { name: 'Make standalone…' }).click()
    const dialog = page.getByRole('dialog', { name: `Make ${server.name} standalone?` })
    await dialog.getByRole('textbox').fill(server.name)
    await dialog.getByRole('button', { name: 'Make standalone' }).click()
    await page.getByRole('button', { name: 'Manage…' }).waitFor()
    await until('the server is standalone', async () => (await state()).cluster_mode === 'standalone')
  })
}
