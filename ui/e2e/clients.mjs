import { expect, until } from './lib.mjs'

/** Clients, access lists, repositories and the impact of node failures. */
export async function clients(report, window, grid) {
  const { page } = window
  const name = `e2e-client-${Date.now().toString(36)}`
  const dialog = page.getByRole('dialog')
  const main = page.getByRole('main')

  await report.check('a client is created', async () => {
    await page.getByRole('link', { name: 'Clients' }).first().click()
    await page.getByRole('button', { name: 'Create client' }).click()
    await dialog.getByLabel('Name').fill(name)
    await dialog.getByLabel('Labels').first().fill('rack=7')
    await window.accessible()
    await window.picture('client-new')
    await dialog.getByRole('button', { name: 'Create client' }).click()
    await main.getByText('rack=7').waitFor()
  })
  await report.check('the reasons for its assigned nodes are shown', async () => {
    await main.getByRole('button', { name: 'Why these nodes?' }).click()
    for (const role of ['Backup manager', 'Backup storage'])
      await main.getByRole('region', { name: role }).getByRole('listitem').first().waitFor()
    await window.accessible()
    await window.picture('client-why')
  })
  await report.check('access is restricted to a group and opened again', async () => {
    await main.getByRole('button', { name: 'Restrict access' }).click()
    await main.getByRole('combobox', { name: 'Groups' }).click()
    await page.getByRole('option', { name: 'Operators' }).click()
    await page.keyboard.press('Escape') // closes only the options
    await main.getByRole('button', { name: 'Save' }).click()
    await main.getByText('Restricted to group Operators').waitFor()
    expect(
      (await grid.ask('GET', `/v1/acls/clients/${name}?consistent`)).groups.join() === 'Operators',
      'the server has another list',
    )
    await main.getByRole('status').waitFor()
    await window.accessible()
    await window.picture('client-access')
    await main.getByRole('button', { name: 'Remove restriction…' }).click()
    await page
      .getByRole('dialog', { name: `Remove the access restriction of ${name}?` })
      .getByRole('button', { name: 'Remove restriction' })
      .click()
    await main.getByText('Not restricted').waitFor()
  })
  await report.check('the client is removed after its name was typed', async () => {
    await main.getByRole('button', { name: 'Remove…' }).click()
    await page.getByLabel(/to confirm/).fill(name)
    await page
      .getByRole('dialog', { name: `Remove ${name}?` })
      .getByRole('button', { name: 'Remove', exact: true })
      .click()
    await until('the client is removed', async () => (await grid.ask('GET', `/v1/clients?q=${name}`)).total === 0)
  })
  await report.check('a machine gets the command that installs its agent', async () => {
    await page.getByRole('button', { name: 'Add machine' }).click()
    await dialog.getByLabel('Name').fill(name)
    await dialog.getByRole('radio', { name: 'Only some folders' }).click()
    await dialog.getByLabel('Paths').fill('/etc')
    await window.accessible()
    await window.picture('machine-new')
    await dialog.getByRole('button', { name: 'Show command' }).click()
    const command = await dialog.locator('.secret code').innerText()
    expect(command.endsWith(` sh $f --name ${name} --roles backup-client`), command)
    await dialog.getByText('Waiting for it to join…').waitFor()
    await window.accessible()
    await dialog.getByRole('button', { name: 'Done' }).click()
    await until('the dialog is closed', async () => (await dialog.count()) === 0)
    const { items } = await grid.ask('GET', `/v1/join-tokens?q=${name}`)
    await grid.ask('DELETE', `/v1/join-tokens/${items[0].id}`)
  })
  await report.check('a repository is scrubbed and repaired', async () => {
    const used = (await grid.ask('GET', '/v1/repositories')).items.find((repository) => repository.filled)
    await page.getByRole('link', { name: 'Repositories' }).first().click()
    await window.search(used.name)
    await window.row(used.name).first().click()
    await dialog.getByRole('button', { name: 'Scrub now' }).first().click()
    await dialog.getByText('Scrub', { exact: true }).first().waitFor()
    await until(
      'the scrub has finished',
      async () => (await grid.ask('GET', `/v1/repositories/${used.id}`)).copies[0].scrubbed_at,
    )
    await dialog.getByText(/\d+ blobs?, [\d.]+ (.i)?B; last scrub:/).waitFor()
    await dialog.getByRole('button', { name: 'Repair', exact: true }).click()
    await dialog.getByText('all copies and backups are intact').waitFor({ timeout: 120_000 })
    await window.accessible()
    await window.picture('repository')
    await page.keyboard.press('Escape')
  })
  await report.check('the balance shows the share of each storage', async () => {
    const storage = grid.nodes.find((node) => node.roles.includes('backup-storage'))
    await window.go('/repositories')
    await page.getByRole('button', { name: 'Balance' }).click()
    await dialog.getByRole('table', { name: 'Shares' }).getByText(storage.name).waitFor()
    await window.accessible()
    await window.picture('balance')
    await page.keyboard.press('Escape')
  })
  await report.check('the impact of a storage failure is shown before it is drained or removed', async () => {
    const storage = grid.nodes.find((node) => node.roles.includes('backup-storage'))
    await window.go(`/nodes?node=${storage.name}`)
    await dialog.getByRole('heading', { name: 'If this node fails' }).waitFor()
    await dialog
      .getByText(/Permanent data loss|No backups stop|wait until/)
      .first()
      .waitFor()
    await window.accessible()
    await window.picture('node-impact')
    await dialog.getByRole('button', { name: 'Drain…' }).click()
    await page
      .getByRole('dialog', { name: `Drain ${storage.name}?` })
      .getByRole('button', { name: 'Cancel' })
      .click()
    await dialog.getByRole('button', { name: 'Remove…' }).click()
    const remove = page.getByRole('dialog', { name: `Remove ${storage.name}?` })
    await remove.getByRole('button', { name: 'Remove', exact: true }).waitFor()
    expect(
      await remove.getByRole('button', { name: 'Remove', exact: true }).isDisabled(),
      'it can be removed without typing its name',
    )
    await window.picture('node-remove')
    await remove.getByRole('button', { name: 'Cancel' }).click()
  })
}
