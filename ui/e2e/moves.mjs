import { until } from './lib.mjs'

/** A client and its task are added on one managed server, and move to another. */
export async function moves(report, window, grid, from, to) {
  const { page } = window
  const dialog = page.getByRole('dialog').last()
  const card = (title) => page.locator('section', { has: page.getByRole('heading', { name: title, exact: true }) })
  const click = (name, within = page) => within.getByRole('button', { name, exact: true }).click()
  const task = async (origin) => (await grid.ask('GET', `/v1/tasks?client=mover&origin=${origin}`)).items[0]

  async function choose(label, name) {
    await dialog.getByLabel(label).first().click()
    await page.getByRole('listbox', { name: label }).getByRole('option', { name }).first().click()
  }
  async function submit(label, picture) {
    await dialog.getByRole('button', { name: label }).waitFor()
    await window.accessible()
    await window.picture(picture)
    await click(label, dialog)
  }

  await report.check('a client and a task are added on a server, and move to another', async () => {
    await window.go('/clients')
    await click('Create client')
    await choose('Server', from)
    await dialog.getByLabel('Location').first().fill('GERMANY/E2E')
    await dialog.getByLabel('Name').fill('mover')
    await submit('Create client', 'server-client-form')
    await card('Details').getByText('GERMANY/E2E').waitFor()

    await card('Tasks').getByRole('link', { name: 'Create task' }).click()
    await dialog.getByLabel('Paths').fill('/etc')
    await choose('Schedule', /daily/i)
    await choose('Media pool')
    await submit('Create task', 'server-task-form')
    await click('Edit', dialog)
    await dialog.getByLabel('Paths').fill('/etc\n/srv')
    await click('Save', dialog)
    await dialog.getByText('/etc, /srv').waitFor()
    await click('Run now', dialog)
    await until('it has a backup', async () => (await task(from)).last_run)

    await dialog.getByRole('link', { name: 'mover', exact: true }).click()
    await click('Move…')
    await choose('To server', to)
    await choose('Media pool')
    await submit('Move 1 client', 'move-preview')
    await card('Move').getByText('Done', { exact: true }).waitFor()
    await page.getByRole('link', { name: `Show it on ${to}` }).click()
    await card('Details').getByRole('link', { name: to }).waitFor()
    for (const server of [from, to]) await card('Backups').getByText(`mover-etc on ${server}`).first().waitFor()
    await until('only the new task runs', async () => (await task(to)).enabled && !(await task(from)).enabled)
    await window.accessible()
    await window.picture('client-moved')
  })
}
