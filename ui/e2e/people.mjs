import { expect, until } from './lib.mjs'

const ours = 'the password in the cluster'
const theirs = 'the password on the server'

/** Namesakes on a second server are linked or kept separate. The server itself says which passwords work. */
export async function people(report, window, grid, { name: server, url, admin, password }) {
  const { page } = window
  const dialog = page.getByRole('dialog').last()
  const click = (name, within = page) => within.getByRole('button', { name, exact: true }).click()
  const cell = (name) => window.row(name).locator(`[data-column="on ${server}"]`)
  const headers = { Authorization: `Basic ${btoa(`${admin}:${password}`)}` }
  const change = (path, data) =>
    page.request.post(`${url}/sep/api/v2/${path}`, { headers, data, failOnStatusCode: true })
  const logsIn = async (username, secret) =>
    (await page.request.post(`${url}/sep/api/v2/auth/login`, { data: { username, secret } })).ok()

  async function preview(label, ...names) {
    for (const name of names) await page.getByLabel(`Select ${name}`).check()
    await click(`${label}…`)
    await dialog.getByText(names[0], { exact: true }).first().waitFor()
  }
  async function confirm(label) {
    await click(label, dialog)
    await dialog.waitFor({ state: 'hidden' })
  }

  await report.check('a take-over leaves namesakes unlinked, and an import has no rights in the grid', async () => {
    const namesakes = ['twin-ann', 'twin-bob', 'twin-cy']
    for (const name of [...namesakes, 'twin-none'])
      await change('users/create', { name, password: theirs, enabled: true, groups: ['RESTORE'] })

    const { fingerprint } = await grid.ask('POST', '/v1/nodes/probe', { address: url })
    await grid.ask('POST', '/v1/nodes', {
      name: server,
      roles: ['sesam-server'],
      address: url,
      user: admin,
      password,
      fingerprint,
    })
    await until('its users are read', async () => (await grid.ask('GET', '/v1/users?q=twin-none')).total === 1)
    for (const name of namesakes) await grid.ask('POST', '/v1/users', { name, password: ours, groups: ['Operators'] })
    await grid.ask('PATCH', `/v1/nodes/${server}`, { cluster_mode: 'managed', take_over: true })

    await window.go('/people?q=twin')
    for (const name of namesakes) await cell(name).getByText('Not linked').waitFor()
    await window.row('twin-none').getByText('no rights').waitFor()
    await window.accessible()
    await window.picture('people')
  })
  await report.check('two people are linked at once after a preview, and keep their passwords', async () => {
    await preview('Link', 'twin-ann', 'twin-bob')
    await dialog.getByRole('table', { name: 'May gain access: 2 accounts' }).waitFor()
    await window.accessible()
    await window.picture('people-link')
    expect(await logsIn('twin-ann', theirs), 'the preview has changed the password')

    await confirm('Link')
    await cell('twin-bob').getByText('Not linked').waitFor({ state: 'hidden' })
    await cell('twin-bob').getByText('RESTORE', { exact: true }).waitFor()
    expect(await logsIn('twin-bob', theirs), 'the link has ended the password')
  })
  await report.check(
    'an account that its server has disabled is enabled by using the version of the cluster',
    async () => {
      await change('users/update', { name: 'twin-none', enabled: false })
      await cell('twin-none').getByText('Differs').waitFor()
      await preview('Use version', 'twin-none')
      await dialog.getByText(/Gains: .*login/).waitFor()
      await confirm('Use version')
      await cell('twin-none').getByText('RESTORE', { exact: true }).waitFor()
      expect(await logsIn('twin-none', theirs), 'the account is still disabled')
    },
  )
  await report.check('a namesake is kept separate, and is named when the user is disabled', async () => {
    await preview('Keep separate', 'twin-cy')
    await confirm('Keep separate')
    await cell('twin-cy').getByText('Server’s own').click()
    await click('Disable', dialog)
    await page.getByRole('alert').getByText(`twin-cy on ${server}`).waitFor()
    await window.accessible()
    expect(await logsIn('twin-cy', theirs), 'the namesake has lost the account')
  })
  await report.check('a user gets another group on one server only', async () => {
    await window.go('/people?q=twin&user=twin-ann')
    await click('Edit servers')
    await dialog.getByLabel(`Groups on ${server}`).first().fill('Administrators')
    await page.getByRole('option', { name: 'Administrators' }).click()
    await page.keyboard.press('Escape')
    await window.accessible()
    await click('Save', dialog)
    await until('the gain waits for a password', async () => {
      const { items } = await grid.ask('GET', '/v1/alerts')
      return items.some((alert) => alert.text.includes('New rights wait'))
    })
    await grid.ask('PATCH', '/v1/users/twin-ann', { password: `${ours}, renewed` })
    await cell('twin-ann').getByText('ADMIN, RESTORE').waitFor()
    expect(!(await logsIn('twin-ann', theirs)), 'the old password has gained a group')

    const { groups } = await grid.ask('GET', '/v1/users/twin-ann')
    expect(groups.join() === 'Operators', `the groups in the grid are ${groups}`)
  })
}
