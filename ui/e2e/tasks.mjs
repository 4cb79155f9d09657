import { expect, thorough, until, Window } from './lib.mjs'

/** Tasks and schedules: created, previewed, run, paused and removed. */
export async function tasks(report, window, grid) {
  const { page } = window
  const name = `e2e-task-${Date.now().toString(36)}`
  const when = `e2e-when-${Date.now().toString(36)}`
  const drawer = page.getByRole('dialog')
  const client = (await grid.ask('POST', '/v1/clients', { name: 'e2e-without-agent' })).name

  await report.check('a schedule is created after a preview of its next ten runs', async () => {
    await page.getByRole('link', { name: 'Tasks' }).first().click()
    await page.getByRole('link', { name: 'Schedules' }).first().click()
    await page.getByRole('button', { name: 'Create schedule' }).click()
    await drawer.getByLabel('Name').fill(when)
    await drawer.getByRole('textbox', { name: 'Times' }).fill('03:15')
    await until('ten runs at 03:15', async () => {
      const slots = await drawer.getByRole('list', { name: 'Next runs' }).getByRole('listitem').allInnerTexts()
      return slots.length === 10 && slots.every((slot) => slot.includes('03:15'))
    })
    await window.accessible()
    await window.picture('schedule-new')
    await drawer.getByRole('button', { name: 'Create schedule' }).click()
    await drawer.getByText('daily at 03:15').waitFor()
    expect(
      (await grid.ask('GET', `/v1/schedules/${when}?consistent`)).calendar[0].at[0] === '03:15',
      'the server has another time',
    )
  })
  await report.check('a schedule is paused and resumed', async () => {
    await drawer.getByRole('button', { name: 'Pause', exact: true }).click()
    await page
      .getByRole('dialog', { name: `Pause ${when}` })
      .getByRole('button', { name: 'Pause' })
      .click()
    await drawer.getByText('Paused until resumed').waitFor()
    await window.picture('schedule-paused')
    await drawer.getByRole('button', { name: 'Resume' }).click()
    await drawer.getByRole('button', { name: 'Pause', exact: true }).waitFor()
    await page.keyboard.press('Escape')
  })
  await report.check('a task is created from folders that were browsed and paths that were typed', async () => {
    await page.getByRole('link', { name: 'Tasks' }).first().click()
    await page.getByRole('button', { name: 'Create task' }).click()
    await page.getByRole('option').first().waitFor()
    await page.keyboard.press('Escape') // closes only the options
    await drawer.getByRole('button', { name: 'Create task' }).click()
    await drawer.getByText('Choose a client').waitFor()
    await drawer.getByPlaceholder('Choose a client').click()
    await page.getByRole('option', { name: client, exact: true }).click()
    await drawer.getByRole('button', { name: /^Show the folders of backup-/ }).waitFor()
    await window.accessible()
    await window.picture('task-no-agent')
    await drawer.getByRole('button', { name: /^Show the folders of backup-/ }).click()
    const folders = drawer.getByRole('region', { name: 'Folders' })
    await folders.getByRole('button', { name: 'usr', exact: true }).click()
    await folders.getByRole('button', { name: 'share', exact: true }).press('Enter')
    await folders.getByRole('checkbox', { name: 'Back up zoneinfo' }).check()
    await drawer.getByText(/^\/usr\/share\/zoneinfo: folder with \d/).waitFor()
    await window.accessible()
    await window.picture('task-new')
    await window.expecting(/404/, async () => {
      await drawer.getByRole('textbox', { name: 'Paths' }).fill('/usr/share/zoneinfo\n/nothing/here')
      await drawer.getByText('/nothing/here does not exist on backup-').waitFor()
    })
    await drawer.getByRole('textbox', { name: 'Paths' }).fill('/usr/share/zoneinfo')
    await drawer.getByText('Name, retention and other options').click()
    await drawer.getByLabel('Name', { exact: true }).fill(name)
    await drawer.getByPlaceholder('Manual runs only').click()
    await page.getByRole('option', { name: when }).click()
    await drawer.getByRole('list', { name: 'Next runs' }).waitFor()
    await drawer.getByLabel('Start the first backup now').uncheck()
    await window.accessible()
    await window.picture('task-new-options')
    await window.expecting(/409/, async () => {
      await drawer.getByRole('button', { name: 'Create task' }).click()
      await drawer.getByText('which overlaps a folder of client').waitFor()
    })
    await window.picture('task-overlap')
    await drawer.getByRole('button', { name: 'Save and share the folder' }).click()
    await drawer.getByText('No backups yet.').waitFor()
    await window.accessible()
  })
  await report.check('the task is run, and the list shows the result without a reload', async () => {
    await drawer.getByRole('button', { name: 'Run now' }).click()
    await drawer.getByText('Succeeded').waitFor({ timeout: 90_000 })
    await window.picture('task-drawer')
    await page.keyboard.press('Escape')
    await window.search(name)
    await window.count(1)
    await window.row('Succeeded').waitFor()
    await window.picture('tasks')
  })
  await report.check('a new retention is previewed before it is saved', async () => {
    await grid.ask('PATCH', `/v1/tasks/${name}`, { retention: { last: 5 } })
    await grid.ask('POST', '/v1/backups', { task: name })
    await until(
      'there is a second backup',
      async () => (await grid.ask('GET', `/v1/backups?task=${name}&status=succeeded`)).total === 2,
      90_000,
    )
    await window.row(name).click()
    await drawer.getByRole('button', { name: 'Edit', exact: true }).click()
    await drawer.getByLabel('Latest').fill('1')
    await drawer.getByText('2 backups are kept, none is deleted now.').waitFor()
    await drawer.getByText('less than a day old').waitFor()
    await window.picture('task-retention')
    await drawer.getByRole('button', { name: 'Cancel' }).click()
    expect((await grid.ask('GET', `/v1/tasks/${name}?consistent`)).retention.last === 5, 'a preview changed the task')
  })
  await report.check('the form asks before it overwrites the change of somebody else', async () => {
    await drawer.getByRole('button', { name: 'Edit', exact: true }).click()
    await drawer.getByLabel('Daily').fill('5')
    await grid.ask('PATCH', `/v1/tasks/${name}`, { retention: { last: 6, daily: 99 } })
    await drawer.getByRole('button', { name: 'Save', exact: true }).click()

    await drawer.getByRole('row', { name: 'Daily 99 5' }).waitFor()
    await window.accessible()
    await window.picture('task-conflict')
    await drawer.getByRole('button', { name: 'Save my values' }).click()
    await drawer.getByText('6 latest, 5 daily').waitFor()
  })
  await report.check('the form asks before the retention deletes backups', async () => {
    const latest = async () => (await grid.ask('GET', `/v1/tasks/${name}?consistent`)).retention.last
    await drawer.getByRole('button', { name: 'Edit', exact: true }).click()
    await drawer.getByLabel('Latest').fill('1')
    await window.expecting(/409/, async () => {
      await drawer.getByRole('button', { name: 'Save', exact: true }).click()
      await drawer.getByText('This will send 1 backup to the bin.').waitFor()
    })
    await window.accessible()
    await window.picture('task-deletion')
    expect((await latest()) === 6, 'the task was changed without a question')
    await drawer.getByRole('button', { name: 'Save and delete backups' }).click()
    await drawer.getByText('1 latest, 5 daily').waitFor()
    await page.getByRole('alert').filter({ hasText: 'The retention deletes' }).getByRole('button').click()
  })
  await report.check('the task is disabled, enabled, and removed after its name was typed', async () => {
    await drawer.getByRole('button', { name: 'Disable' }).click()
    await drawer.getByRole('button', { name: 'Enable' }).click()
    await drawer.getByRole('button', { name: 'Disable' }).waitFor()
    await drawer.getByRole('button', { name: 'Remove…' }).click()
    await page.getByLabel(/to confirm/).fill(name)
    await page
      .getByRole('dialog', { name: `Remove ${name}?` })
      .getByRole('button', { name: 'Remove', exact: true })
      .click()
    await page.getByText('No tasks match these filters').waitFor()
    await grid.ask('DELETE', `/v1/schedules/${when}`)
  })
}

/** A new user protects the first folder, and counts the clicks, including those into text fields. */
export async function firstTask(report, browser, grid, manager) {
  const machine = grid.nodes.find((node) => node.roles.includes('backup-manager')).name
  await report.check('a first folder is protected at most ten clicks after the login page', async () => {
    const window = await Window.open(browser, manager.url)
    const { page } = window
    const drawer = page.getByRole('dialog')
    let clicks = 0
    const click = (target) => {
      clicks++
      return target.click()
    }
    await window.go('/login')
    await click(page.getByLabel('Name'))
    await page.keyboard.type(grid.admin.name)
    await click(page.getByLabel('Password', { exact: true }))
    await page.keyboard.type(grid.admin.password)
    await click(page.getByRole('button', { name: 'Log in' }))
    await click(page.getByRole('link', { name: 'Tasks' }).first())
    await click(page.getByRole('button', { name: 'Create task' }).first())
    await click(drawer.getByPlaceholder('Choose a client'))
    await click(page.getByRole('option', { name: machine }))
    await click(drawer.getByRole('checkbox', { name: 'Back up etc' }))
    await click(drawer.getByRole('button', { name: 'Create task' }))
    const backups = await until(
      'the folder is protected',
      async () => {
        const { items } = await grid
          .ask('GET', `/v1/backups?task=${machine}-etc&status=succeeded&status=warning`)
          .catch(() => ({ items: [] }))
        return items.length > 0 && items
      },
      90_000,
    )
    expect(backups[0].node === machine, `${backups[0].node} has read the files of ${machine}`)
    expect(clicks <= 10, `${clicks} clicks were needed`)
    expect((await grid.ask('GET', `/v1/tasks/${machine}-etc`)).schedule === 'nightly', 'the task has no schedule')
    await window.context.close()
  })
  for (const [small, dark] of thorough
    ? [
        [true, false],
        [true, true],
        [false, true],
      ]
    : [[true, true]]) {
    const kind = `${small ? 'phone' : 'desktop'}-${dark ? 'dark' : 'light'}`
    await report.check(`the form for tasks fits and is accessible: ${kind.replace('-', ', ')}`, async () => {
      const window = await Window.open(browser, manager.url, { small, dark })
      const drawer = window.page.getByRole('dialog')
      await window.login(grid.admin)
      await window.go('/tasks?edit=%3F')
      await drawer.getByPlaceholder('Choose a client').click()
      await window.page.getByRole('option', { name: machine }).click()
      await drawer.getByRole('checkbox', { name: 'Back up etc' }).check()
      await drawer.getByText(/^\/etc: folder with/).waitFor()
      await window.fits()
      await window.accessible()
      await window.picture(`task-new-${kind}`)
      await window.context.close()
    })
  }
}
