import { expect, timeout, Window } from './lib.mjs'

/** Approval requests: the author can't grant them, another user can. */
export async function approvals(report, window, grid, browser, manager) {
  const { page } = window
  const dialog = page.getByRole('dialog')
  const second = { name: `second-${Date.now().toString(36)}`, password: 'a-long-password-for-one-run' }
  const other = await Window.open(browser, manager.url)
  await grid.ask('POST', '/v1/users', { ...second, groups: ['Superusers'] })
  try {
    await grid.ask('PATCH', '/v1/settings', { approval: { required: true } })
    await steps()
  } finally {
    await other.context.close()
    await grid.ask('DELETE', `/v1/users/${second.name}`).catch(() => {})
  }

  async function steps() {
    const task = (await grid.ask('GET', '/v1/tasks?q=files')).items[0]
    const backup = (await grid.ask('GET', `/v1/backups?task=${task.name}&status=succeeded&limit=1`)).items[0]
    const menuEntry = page.getByRole('link', { name: 'Approvals' }).first()
    await report.check('a request that is made while the console loads appears in its menu', async () => {
      await beforeStreamOpens(window, async () => {
        for (const pinned of [true, false]) await grid.ask('PATCH', `/v1/backups/${backup.id}`, { pinned })
      })
      await menuEntry.waitFor({ timeout: timeout / 2 }) // later, the menu would ask again by itself
    })
    await report.check('the author of a request can’t grant it', async () => {
      await menuEntry.click()
      await window.row('Pending').first().click()
      await dialog.getByText(backup.id).first().waitFor()
      expect(
        (await dialog.getByRole('button', { name: 'Grant…' }).getAttribute('aria-disabled')) === 'true',
        'the author can grant the request',
      )
      await window.accessible()
      await window.picture('approval')
      await page.keyboard.press('Escape')
    })
    await report.check('another user denies it, and nothing changes', async () => {
      await other.login(second)
      await other.go('/approvals?status=pending')
      await other.row('Pending').first().click()
      await other.page.getByRole('button', { name: 'Deny…' }).click()
      await other.page.getByRole('dialog', { name: 'Deny 1 request?' }).getByRole('button', { name: 'Deny' }).click()
      await other.page.getByRole('dialog').getByText('Denied').waitFor()
      expect((await grid.ask('GET', `/v1/backups/${backup.id}?consistent`)).pinned, 'the pin is gone')
    })
    await report.check('another user grants the end of the approval rule, which takes effect immediately', async () => {
      await grid.ask('PATCH', '/v1/settings', { approval: { required: false } })
      await other.go('/approvals?status=pending')
      await other.row('Pending').first().click()
      await other.page.getByRole('button', { name: 'Grant…' }).click()
      await other.page.getByRole('dialog', { name: 'Grant 1 request?' }).getByRole('button', { name: 'Grant' }).click()
      await other.page.getByRole('dialog').getByText('Granted').waitFor()
      expect(
        (await grid.ask('GET', '/v1/settings?consistent')).approval.required === false,
        'the approval rule is still on',
      )
      expect(other.errors.length === 0, other.errors.join('\n'))
    })
    await grid.ask('PATCH', `/v1/backups/${backup.id}`, { pinned: false })
  }
}

/** Loads the console, and runs act after it has read the requests but before its event stream opens. */
async function beforeStreamOpens(window, act) {
  const { page } = window
  const stream = new Promise((resolve) => void page.route(/\/v1\/stream/, resolve, { times: 1 }))

  await page.goto('about:blank') // no response of the former page may count
  await Promise.all([page.waitForResponse(/\/v1\/approvals/), window.go('/')])
  await act()
  await (await stream).continue()
}
