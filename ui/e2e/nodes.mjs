import { expect, until } from './lib.mjs'

const roleNames = {
  'cluster-manager': 'Manager',
  'backup-manager': 'Backup manager',
  'backup-storage': 'Backup storage',
  'sesam-server': 'SEP sesam',
}

/** The list of nodes: search, filters, sorting, keyboard, mode changes and the global search. */
export async function nodes(report, window, grid) {
  const { page } = window
  const all = grid.members.length
  const storages = grid.nodes.filter((node) => node.roles.includes('backup-storage'))
  const first = grid.nodes[0]

  await report.check('all nodes are listed with role and state', async () => {
    await page.getByRole('link', { name: 'Nodes' }).first().click()
    await window.count(all)
    for (const member of grid.members) {
      const line = await window.row(member.name).innerText()
      const role = roleNames[member.roles?.[0] ?? 'cluster-manager']
      expect(line.includes(role) && line.includes('Online'), `${member.name}: ${line.replace(/\s+/g, ' ')}`)
    }
    await window.picture('nodes')
  })
  await report.check('a filter by role is kept in the URL', async () => {
    await window.filter('Role', 'Backup storage')
    await window.count(storages.length)
    expect(new URL(page.url()).search === '?role=backup-storage', page.url())
    await window.picture('nodes-filtered')
  })
  await report.check('a reload keeps the filter', async () => {
    await page.reload()
    await window.count(storages.length)
    const lines = await window.rows()
    expect(
      storages.every((node) => lines.some((line) => line.includes(node.name))),
      lines.join(' '),
    )
  })
  await report.check('a filter by state is set and cleared', async () => {
    await window.filter('Status', 'Offline')
    await page.getByText('No nodes match these filters').waitFor()
    await page.getByRole('button', { name: 'Clear', exact: true }).click()
    await window.count(all)
    await window.filter('Status', 'Online')
    await window.count(all)
    await page.getByRole('button', { name: 'Clear', exact: true }).click()
  })
  await report.check('a node is found by name and by ID', async () => {
    for (const text of [first.name, first.id, first.id.slice(0, 12).toUpperCase()]) {
      await window.search(text)
      await window.count(1)
      await window.row(first.name).waitFor()
    }
    await window.search('')
    await window.count(all)
  })
  await report.check('a search for a label finds no longer label', async () => {
    const label = (node, labels) => grid.ask('PATCH', `/v1/nodes/${node.name}`, { labels })
    await label(storages[0], { rack: '1' })
    await label(storages[1], { rack: '12' })
    await page.reload()
    await window.search('rack=1')
    await window.count(1)
    await window.row(storages[0].name).waitFor()
    for (const node of storages) await label(node, {})
    await window.search('')
    await window.count(all)
  })
  await report.check('the column titles sort in both directions', async () => {
    const names = async () => (await window.rows()).map((line) => line.trim().split(/\s+/)[0])
    const sorted = grid.members.map((member) => member.name).sort()
    await page.getByRole('button', { name: 'Name' }).click()
    await until('sorted by name', async () => (await names()).join() === sorted.join())
    await page.getByRole('button', { name: 'Name' }).click()
    await until('sorted in descending order', async () => (await names()).join() === [...sorted].reverse().join())
    expect(page.url().includes('sort=-name'), page.url())
  })
  await report.check('a node is opened by keyboard', async () => {
    await window.go('/nodes?sort=name')
    await window.count(all)
    await page.getByRole('grid').focus()
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('Enter')
    await page.getByRole('dialog').getByText(first.id).waitFor()
    await page.getByRole('dialog').getByRole('heading', { name: 'Recent events' }).waitFor()
    await window.accessible()
    await window.picture('node-drawer')
  })
  const openDialogs = (n) => until(`${n} dialogs are open`, async () => (await page.getByRole('dialog').count()) === n)
  await report.check('a new mode is shown in the list without a reload', async () => {
    for (const mode of ['Maintenance', 'Active']) {
      await page.getByRole('button', { name: 'Change mode' }).click()
      await page.getByRole('radio', { name: mode }).check()
      await page.getByRole('button', { name: 'Set mode' }).click()
      await until(`the row shows ${mode}`, async () => (await window.row(first.name).innerText()).includes(mode))
      await openDialogs(1) // the upper dialog has closed
    }
    await page.keyboard.press('Escape')
    await openDialogs(0)
    expect(!page.url().includes('node='), page.url())
  })
  await grid.ask('PATCH', `/v1/nodes/${first.name}`, { mode: 'active' }) // or one failure would cause many
  await report.check('the global search finds a node', async () => {
    await page.keyboard.press('Control+k')
    await page.getByPlaceholder('Search or go to…').fill(storages[0].name)
    await page.locator('.palette').getByText(storages[0].name).first().waitFor()
    await window.accessible()
    await window.picture('palette')
    await page.keyboard.press('Enter')
    await page.getByRole('dialog').getByText(storages[0].id).waitFor()
    await openDialogs(1) // the upper dialog has closed
    await page.keyboard.press('Escape')
    await openDialogs(0)
  })
  await report.check('the global search knows other words, and starts commands', async () => {
    await page.keyboard.press('Control+k')
    await page.getByPlaceholder('Search or go to…').fill('password')
    await page.locator('.palette').getByText('Settings', { exact: true }).waitFor()
    await page.getByPlaceholder('Search or go to…').fill('add node')
    await page.locator('.palette').getByText('Add node', { exact: true }).click()
    await page.getByRole('dialog', { name: 'Add node' }).getByLabel('Description').fill('rack 7')
    await openDialogs(1)
    await window.accessible()
    await window.picture('node-add')
  })
  await report.check('typed text survives Esc and a reload, until it is discarded', async () => {
    const dialog = page.getByRole('dialog', { name: 'Add node' })
    await page.keyboard.press('Escape')
    await openDialogs(0)
    await page.getByRole('button', { name: 'Add node' }).click()
    await page.reload()
    await dialog.getByRole('button', { name: 'Take them back' }).click()
    expect((await dialog.getByLabel('Description').inputValue()) === 'rack 7', 'the description is lost')
    await dialog.getByRole('button', { name: 'Cancel' }).click()
    await openDialogs(0)
    await page.getByRole('button', { name: 'Add node' }).click()
    expect((await dialog.getByLabel('Description').inputValue()) === '', 'the description is back')
    await page.keyboard.press('Escape')
    await openDialogs(0)
  })
  await report.check('a page that does not exist leads back', async () => {
    await window.go('/no/such/page')
    await page.getByText('This page does not exist').waitFor()
    await window.accessible()
    await window.picture('missing')
    await page.getByRole('link', { name: 'Go to the overview' }).click()
    await page.getByRole('heading', { name: 'Overview' }).waitFor()
  })
  await report.check('shortcuts open pages, and ? lists them', async () => {
    // keyboard.type waits for the page after each key, which a person doesn't.
    await Promise.all([page.keyboard.press('g'), page.keyboard.press('u')])
    await page.getByRole('heading', { name: 'Users' }).waitFor()
    await page.keyboard.press('?')
    await page.getByRole('dialog').getByText('Go to nodes').waitFor()
    await openDialogs(1) // the upper dialog has closed
    await page.keyboard.press('Escape')
    await openDialogs(0)
  })
}
