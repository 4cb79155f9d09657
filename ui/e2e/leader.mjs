import { expect, until, Window } from './lib.mjs'

/** The page of another manager keeps working when the leader is killed. */
export async function leader(report, browser, grid) {
  const window = await Window.open(browser, (await grid.follower()).url)
  const { page } = window
  const foot = page.locator('.rail-foot').first()
  await window.login(grid.admin)

  await report.check('an idle event stream stays open', async () => {
    await page.locator('header').getByText('Live', { exact: true }).waitFor()
    await page.waitForTimeout(12_000)
    expect(await page.locator('header').getByText('Live', { exact: true }).isVisible(), 'the page is not live')
  })

  let total = 0
  let lost
  let orphan
  await report.check('the page keeps working when the leader is killed', async () => {
    await window.go('/nodes')
    total = (await grid.ask('GET', '/v1/nodes?limit=1')).total // includes the servers that were added
    await window.count(total)
    await page.evaluate(() => (window.untouched = true))
    lost = await grid.leader()
    expect(lost.url !== window.base, 'the manager of this page has just become the leader')
    orphan = await Window.open(browser, lost.url)
    await orphan.login(grid.admin)
    await orphan.go('/nodes?sort=name')
    await orphan.count(total)
    await orphan.page.getByRole('button', { name: 'Add node' }).click()
    await orphan.page.getByRole('dialog').getByLabel('Description').fill('half a sentence')
    await window.expecting(/Failed to load resource/, async () => {
      process.kill(lost.pid, 'SIGKILL')
      grid.dead.add(lost.name)
      await until('the navigation shows another leader', async () => {
        const text = await foot.innerText()
        return /Leader|Follower of/.test(text) && !text.includes(`Follower of ${lost.name}`)
      })
    })
    await page.locator('header').getByText('Live', { exact: true }).waitFor()
    expect(await page.evaluate(() => window.untouched === true), 'the page was reloaded')
  })
  await report.check('an open form says that its manager is gone, and keeps its entries', async () => {
    const form = orphan.page.getByRole('dialog')
    await form.getByText(/Nothing can be saved until it is back/).waitFor()
    await form
      .getByRole('link', { name: /^manager-/ })
      .first()
      .waitFor()
    await orphan.accessible()
    await orphan.picture('manager-lost-form')

    const typed = await form.getByLabel('Description').inputValue()
    expect(typed === 'half a sentence', `the form has "${typed}", want "half a sentence"`)

    await orphan.page.keyboard.press('Escape')
    await form.waitFor({ state: 'hidden' })
  })
  await report.check('the page of the killed manager keeps its data and links to the other managers', async () => {
    await orphan.page.getByText(/This manager has not responded since/).waitFor()
    expect((await orphan.rows()).length === total, 'the rows are gone')
    await orphan.accessible()
    await orphan.picture('manager-lost')
    await orphan.page.locator('.banner').getByRole('link').first().click()
    await orphan.page.waitForURL(
      (url) => url.origin !== lost.url && url.pathname === '/nodes' && url.search === '?sort=name',
    )
    await orphan.count(total)
    await orphan.context.close()
  })
  await report.check('the lost manager is shown as offline without a reload', async () => {
    await until('its row shows the state', async () => (await window.row(lost.name).innerText()).includes('Offline'))
    await window.picture('leader-lost')
  })
  await report.check('problems are listed first, also on the overview', async () => {
    await until('its row is first', async () => (await window.rows())[0].includes(lost.name))
    await page.getByRole('link', { name: 'Overview' }).first().click()
    const more = page.getByRole('button', { name: /^Show \d+ more$/ })
    await until('the overview names it', async () => {
      await more.evaluateAll((buttons) => buttons[0]?.click())
      return page.locator('.attention li', { hasText: lost.name }).getByText('consequence').count()
    })
    await window.accessible()
    await window.picture('overview-leader-lost')
  })
  await report.check('changes are possible again on the same page', async () => {
    const name = `after.${Date.now().toString(36)}`
    await page.getByRole('link', { name: 'Users' }).first().click()
    await page.getByRole('button', { name: 'Create user' }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Name', { exact: true }).fill(name)
    await dialog.getByLabel('Password', { exact: true }).fill('a long enough passphrase')
    await dialog.getByPlaceholder('Choose groups').click()
    await dialog.getByRole('option', { name: 'Operators' }).click()
    await dialog.getByRole('button', { name: 'Create' }).click()
    await window.row(name).waitFor()
  })
  await report.check('the browser logged no errors', async () => {
    expect(window.errors.length === 0, window.errors.join('\n'))
  })
}
