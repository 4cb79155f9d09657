import { expect, until } from './lib.mjs'

/** The list of servers and the page of a managed one: its clients and tasks, and disabling it. */
export async function serverPage(report, window, grid, { name, url, admin, password }) {
  const { page } = window
  const card = (title) => page.locator('section', { has: page.getByRole('heading', { name: title, exact: true }) })
  const state = page.getByRole('region', { name: 'State' })
  const dialog = page.getByRole('dialog')
  const server = () => grid.ask('GET', `/v1/servers/${name}`)

  await report.check('servers are searched and filtered, and open as a page', async () => {
    await until('its results are read', async () => (await server()).figures.results_at)
    await window.go('/')
    await page.getByRole('navigation', { name: 'Grid' }).getByRole('link', { name: 'Servers' }).click()
    await window.row(name).waitFor()
    await window.filter('Mode', /Standalone/)
    await window.count(0)
    await window.filter('Mode', /Managed/)
    await window.count(1)
    await window.search('no such server')
    await window.count(0)
    await window.search(name)
    await window.row(name).click()

    const { figures } = await server()
    await state.getByText('Managed', { exact: true }).waitFor()
    await card('Datastores').getByRole('link', { name: figures.datastores[0].name, exact: true }).waitFor()
    await card('People').getByText('Administrator', { exact: true }).waitFor()
    await card('Last night').getByRole('img', { name: /good/ }).waitFor()
    await window.accessible()
    await window.picture('server-page')
  })
  await report.check('the check of a server lists its features', async () => {
    await page.getByRole('button', { name: 'Check…' }).click()
    await dialog.getByLabel('Also try writing').check()
    await dialog.getByRole('button', { name: 'Run check' }).click()
    await dialog.getByRole('list', { name: 'Works' }).getByText('clean-up').waitFor()
    await window.accessible()
  })
  await report.check('no list shows a row of the server as dashes', async () => {
    for (const list of ['clients', 'tasks', 'repositories', 'users', 'groups']) {
      await window.go(`/${list}?origin=${name}`)
      await window
        .row(list === 'groups' ? 'ADMIN' : name)
        .first()
        .waitFor()
      await until(`${list} have values`, async () => (await window.rows()).every((row) => row.split('–').length <= 3))
    }
  })
  await report.check('a maximum age makes its task overdue, and its client is retired', async () => {
    const [client] = (await grid.ask('GET', `/v1/protection?origin=${name}&status=protected&sort=backed_up_at`)).items
    const task = client.tasks.find(({ backed_up_at }) => backed_up_at === client.backed_up_at)
    const setAge = async (age) => {
      await window.go(`/tasks?task=${task.id}`)
      await dialog.getByRole('button', { name: 'Edit' }).click()
      await dialog.getByLabel('Maximum backup age').fill(age)
      await window.accessible()
      await dialog.getByRole('button', { name: 'Save' }).click()
    }

    await setAge('1m')
    await dialog.getByText('Overdue', { exact: true }).waitFor()
    await dialog.locator('a[href*="/clients/"]').first().click() // the client may have the server's name
    for (const [verb, status] of Object.entries({ Retire: 'Retired', Reactivate: 'Overdue' })) {
      await page.getByRole('button', { name: `${verb}…` }).click()
      await dialog.getByRole('button', { name: verb }).click()
      await page.locator('.client-protection').getByText(status, { exact: true }).waitFor()
    }
    await window.accessible()

    await setAge('')
    await dialog.getByText('Protected', { exact: true }).waitFor()
  })
  await report.check('a shrunk backup of the server is reviewed and accepted', async () => {
    const [client] = (await grid.ask('GET', `/v1/protection?origin=${name}&status=protected`)).items
    const times = { startTime: Date.now() - 2000, stopTime: Date.now() - 1000 }
    await page.request.post(`${url}/sep/api/v2/backups/create`, {
      headers: { Authorization: `Basic ${btoa(`${admin}:${password}`)}` },
      data: { task: client.tasks[0].task, state: 'SUCCESSFUL', backupLevel: 'FULL', dataSize: 0, ...times },
      failOnStatusCode: true,
    })
    await until('last night has it', async () => (await server()).figures.last_24h.suspicious)

    await window.go(`/clients/${client.id}`)
    await page.getByRole('link', { name: 'Review backup' }).click()
    await page.getByRole('button', { name: 'Accept backup' }).click()
    const status = async () => (await grid.ask('GET', `/v1/protection?q=${client.id}`)).items[0].status
    await until('its client is protected', async () => (await status()) === 'protected')
  })
  await report.check('a disabled server names what it has missed, and catches up when it is enabled', async () => {
    await window.go(`/servers/${name}`)
    await page.getByRole('button', { name: 'Disable…' }).click()
    await window.accessible()
    await dialog.getByRole('button', { name: 'Disable' }).click()
    await state.getByText('Disabled', { exact: true }).waitFor()
    expect((await grid.ask('GET', `/v1/users?origin=${name}`)).total === 0, 'its users are still listed')

    await grid.ask('PATCH', '/v1/users/sync-e2e', { enabled: false })
    await state.getByText('User sync-e2e was disabled').waitFor()
    await window.accessible()
    await window.picture('server-disabled')

    await page.getByRole('button', { name: 'Enable' }).click()
    await state.getByText('Online', { exact: true }).waitFor()
    await state.getByText('It has missed').waitFor({ state: 'hidden' })
    const account = `/v1/nodes/${name}/objects?kind=user&q=sync-e2e&enabled=false`
    await until('the account is disabled there', async () => (await grid.ask('GET', account)).total === 1)
  })
}
