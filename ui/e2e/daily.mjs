import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, until } from './lib.mjs'

/** The daily questions: what changed, how it grew, what runs tonight, many tasks at once, and the report. */
export async function daily(report, window, grid) {
  const source = mkdtempSync(join(tmpdir(), 'bcm-e2e-daily-'))
  const name = `e2e-daily-${Date.now().toString(36)}`
  try {
    await grid.ask('POST', '/v1/clients', { name, labels: { team: name } })
    await grid.ask('POST', '/v1/schedules', { name, cron: '@every 5h' })
    for (const task of ['a', 'b', 'c'])
      await grid.ask('POST', '/v1/tasks', {
        name: `${name}-${task}`,
        client: name,
        source: { paths: [source] },
        allow_overlap: true,
      })

    await changes(report, window, grid, name, source)
    await manyTasks(report, window, grid, name)
    await fewClicks(report, window, grid, name, source)
    await proof(report, window, name)
  } finally {
    rmSync(source, { recursive: true })
  }
}

async function changes(report, window, grid, name, source) {
  const { page } = window
  const backUp = async () => {
    const { id } = await grid.ask('POST', '/v1/backups', { task: `${name}-a` })
    await until('the backup succeeded', async () => (await grid.ask('GET', `/v1/backups/${id}`)).status === 'succeeded')
    return id
  }

  await report.check('the page of a backup lists what changed, the largest first', async () => {
    for (const file of ['same', 'grows', 'gone']) writeFileSync(join(source, file), file)
    await backUp()
    rmSync(join(source, 'gone'))
    writeFileSync(join(source, 'grows'), 'x'.repeat(2000))
    mkdirSync(join(source, 'videos'))
    writeFileSync(join(source, 'videos', 'film'), 'x'.repeat(50_000))

    await window.go(`/backups/${await backUp()}`)
    const rows = page.getByRole('region', { name: 'Changes' }).locator('tbody tr')
    await rows.first().waitFor()
    const got = (await rows.allInnerTexts()).join(' ')
    expect(/^New.*videos.* Changed.*grows.* Deleted.*gone/s.test(got) && !got.includes('same'), got)
    await window.accessible()
    await window.picture('backup-changes')
  })
  await report.check('an old address leads to the page of a client, with a chart of its history', async () => {
    await window.go(`/clients?client=${name}`)
    await page.getByText('2 good backups').waitFor()
    await page.locator('.history-chart .recharts-rectangle').first().waitFor()
    await window.accessible()
    await window.picture('client-history')
  })
  await report.check('a bar of the chart leads to the backups of its day', async () => {
    const bar = page.locator('.history-chart .recharts-bar .recharts-rectangle').last()
    await bar.hover()
    await page.locator('.mantine-ChartTooltip-tooltip').waitFor()
    await bar.click()
    await page.waitForURL(/backups.*from=/)
  })
  await report.check('the page of a client starts a backup, and leads to the files of the newest one', async () => {
    await window.go(`/clients/${name}`)
    await page.getByRole('link', { name: 'Restore…' }).click()
    await page.getByText('videos').first().waitFor()
    await page.goBack()
    await page.getByRole('link', { name: 'Back up now…' }).click()
    await page.getByRole('dialog').getByText(`${source} on ${name}`).waitFor()
  })
}

async function manyTasks(report, window, grid, name) {
  const { page } = window
  const dialog = page.getByRole('dialog')

  await report.check('all tasks with a label get a schedule after a preview', async () => {
    await window.go('/tasks')
    await window.filter('Label', `team=${name}`)
    await window.count(3)
    await page.getByLabel(`Select ${name}-a`).click()
    await page.getByLabel(`Select ${name}-c`).click({ modifiers: ['Shift'] })
    await page.getByText('3 selected').waitFor()
    await page.getByRole('button', { name: 'Clear selection' }).click()

    await page.getByRole('button', { name: 'Select all' }).click()
    await page.getByRole('button', { name: 'Change…' }).click()
    await dialog.getByRole('combobox', { name: 'Schedule' }).click()
    await page.getByRole('option', { name }).click()
    await dialog.getByText(`schedule: none → ${name}`).nth(2).waitFor()
    await window.accessible()
    await window.picture('tasks-change')
    await dialog.getByRole('button', { name: 'Change 3 tasks' }).click()
    await page.getByText('3 tasks changed.').waitFor()

    const { total } = await grid.ask('GET', `/v1/upcoming?client=${name}`)
    expect(total === 3, `${total} tasks start in the next 24 hours`)
  })
  await report.check('a list is saved as CSV', async () => {
    const [file] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Save as CSV' }).click(),
    ])
    const text = readFileSync(await file.path(), 'utf8')
    expect(text.trim().split('\n').length === 4 && text.includes(`${name}-c,${name},`), text)
  })
  await report.check('a task is duplicated', async () => {
    await window.go(`/tasks?task=${name}-a`)
    await dialog.getByRole('button', { name: 'Duplicate' }).click()
    await dialog.getByLabel('Name', { exact: true }).fill(`${name}-d`)
    await dialog.getByRole('button', { name: 'Create task' }).click()
    await page.getByText(`Task ${name}-d created.`).waitFor()

    const copy = await grid.ask('GET', `/v1/tasks/${name}-d`)
    expect(copy.schedule === name, `the copy has the schedule ${copy.schedule}`)
  })
  await report.check('the overview lists the next 24 hours', async () => {
    await window.go('/')
    await page.getByRole('link', { name: /^manager-.: leader/ }).waitFor()
    await page.getByRole('list', { name: 'First steps' }).getByRole('link', { name: 'Set the passphrase' }).waitFor()
    await page
      .getByText(/^usually /)
      .first()
      .waitFor()
    await window.picture('overview-daily')
  })
}

/** The longest daily jobs, from the overview. */
async function fewClicks(report, window, grid, name, source) {
  const { page } = window
  const dialog = page.getByRole('dialog')
  const navigation = page.getByRole('navigation')

  await report.check('a deleted file is restored in three clicks', async () => {
    const file = join(source, 'videos', 'film')
    rmSync(file)
    await window.go('/')
    await navigation.getByRole('link', { name: 'Find a file' }).click()
    await page.locator('.find input:focus').pressSequentially('film')
    await page.keyboard.press('Enter')
    await page.getByRole('row', { name: file }).getByRole('button', { name: 'Restore' }).click()
    await dialog.getByText(file, { exact: true }).waitFor()
    await dialog.getByRole('link', { name: 'Download' }).waitFor()
    await window.accessible()
    await window.picture('restore-file')
    await dialog.getByRole('button', { name: 'Restore', exact: true }).click()
    await until('the file is back', () => existsSync(file))
  })
  await report.check('the mouse reschedules the tasks with a label in five clicks', async () => {
    await grid.ask('POST', '/v1/schedules', { name: `a-${name}`, cron: '@every 9h' })
    await window.go('/')
    await navigation.getByRole('link', { name: 'Tasks' }).click()
    await window
      .row(`${name}-a`)
      .getByRole('button', { name: `team=${name}` })
      .click()
    await page.getByRole('button', { name: 'Change these 4…' }).click()
    await dialog.getByRole('button', { name: `a-${name}` }).click()
    await dialog.getByRole('button', { name: 'Change 4 tasks' }).click()
    await page.getByText('4 tasks changed.').waitFor()
  })
  await report.check('two clients get a help desk in five clicks, and a label', async () => {
    await grid.ask('POST', '/v1/clients', { name: `${name}-2`, labels: { team: `${name}-2` } })
    const selectBoth = async () => {
      await navigation.getByRole('link', { name: 'Clients' }).click()
      for (const client of [name, `${name}-2`]) await page.getByLabel(`Select ${client}`, { exact: true }).click()
    }

    await window.go('/')
    await selectBoth()
    await page.getByRole('button', { name: 'Create a help desk…' }).click()
    await dialog.getByRole('button', { name: 'Create', exact: true }).click()
    await page.getByText('Group Help desk created.').waitFor()
    const group = await grid.ask('GET', '/v1/groups/Help desk')
    expect(group.clients.length === 2 && !group.all_clients && !group.download, JSON.stringify(group))
    await grid.ask('DELETE', `/v1/groups/${group.id}`)

    await selectBoth()
    await page.getByRole('button', { name: 'Label…' }).click()
    await dialog.getByLabel('Add labels').fill('floor=2')
    await dialog.getByRole('button', { name: 'Save' }).click()
    await page.getByText('2 clients changed.').waitFor()
    const { total } = await grid.ask('GET', `/v1/clients?label=floor=2&label=team=${name}&label=team=${name}-2`)
    expect(total === 2, `${total} clients have the new label, and one of the old ones`)
    await window.go('/clients')
    await window.search(`team=${name}`) // the other label only begins like this
    await window.count(1)
    await grid.ask('DELETE', `/v1/clients/${name}-2`)

    await window.go('/tasks')
    await window.search(`team=${name}`)
    await window.count(4)
  })
  await report.check('many tasks move to another schedule in three clicks', async () => {
    const late = `late-${name}`
    await grid.ask('POST', '/v1/schedules', { name: late, cron: '@every 7h' })
    await window.go('/')
    await navigation.getByRole('link', { name: 'Tasks' }).click()
    await page.getByRole('heading', { name: 'Tasks', level: 1 }).waitFor()
    await page.keyboard.press('/')
    await page.keyboard.type(name)
    await window.count(4)
    await page.getByRole('button', { name: 'Select all' }).click()
    await page.getByRole('button', { name: 'Change…' }).click()
    await dialog.locator('input:focus').pressSequentially(late)
    await page.locator('[data-combobox-selected]', { hasText: late }).waitFor()
    await page.keyboard.press('Enter')
    await dialog.getByRole('button', { name: 'Change 4 tasks' }).waitFor()
    await page.keyboard.press('Enter')
    await page.getByText('4 tasks changed.').waitFor()
  })
}

async function proof(report, window, name) {
  const { page } = window

  await report.check('the report has the figures of a month, and a page to print', async () => {
    await window.go(`/report?month=${new Date().toISOString().slice(0, 7)}`)
    await page
      .getByRole('listitem')
      .filter({ hasText: name })
      .getByRole('img', { name: /days? good/ })
      .waitFor()
    await window.accessible()
    await window.picture('report-month')

    await page.goto(
      new URL(await page.getByRole('link', { name: 'Open to print' }).getAttribute('href'), page.url()).href,
    )
    await page.getByText(`${name}-a`).first().waitFor()
    await window.picture('report-print')
    await window.go('/')
  })
}
