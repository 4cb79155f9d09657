import { expect, until } from './lib.mjs'

/** Protection on the overview, and alerts with their remedies and silences. */
export async function protection(report, window, grid) {
  const { page } = window
  const dialog = page.getByRole('dialog')
  const name = `e2e-safe-${Date.now().toString(36)}`

  await report.check('the overview names a client without a backup, and its task is run from there', async () => {
    await grid.ask('POST', '/v1/clients', { name })
    await grid.ask('POST', '/v1/tasks', {
      name,
      client: name,
      source: { paths: ['/usr/share/zoneinfo'] },
      allow_overlap: true,
    })
    await window.go('/')
    const row = page.getByRole('listitem').filter({ hasText: `${name} has no backup yet` })
    await row.waitFor()
    await window.accessible()
    await window.picture('protection-missing')
    await row.getByRole('button', { name: 'Run task' }).click()
    await until(
      'the client has a backup',
      async () => (await grid.ask('GET', `/v1/protection?q=${name}`)).items[0].backed_up_at !== null,
    )
  })
  await report.check('the list of protected clients can be filtered', async () => {
    await window.go('/protection')
    await window.search(name)
    await window.count(1)
    await window.row(name).getByText('No schedule', { exact: true }).waitFor()
    await window.filter('Protection', /^Protected/)
    await page
      .getByText(/No client/)
      .first()
      .waitFor()
  })
  await report.check('an alert leads to its remedy in two clicks, and is silenced', async () => {
    await grid.ask('PATCH', `/v1/tasks/${name}`, { source: { paths: [`/missing/${name}`] } })
    await grid.ask('POST', '/v1/backups', { task: name })
    const alert = await until('the backup failed', async () =>
      (await grid.ask('GET', '/v1/alerts')).items.find((a) => a.object.name === name && a.action),
    )
    await grid.ask('PATCH', `/v1/tasks/${name}`, { source: { paths: ['/usr/share/zoneinfo'] }, allow_overlap: true })

    await window.go(`/protection?q=${name}`)
    await window
      .row(name)
      .getByRole('link', { name: /^failed \d+ \w+ ago$/ })
      .waitFor()
    await window.picture('protection-failed')

    await window.go(`/alerts?q=${name}`)
    await page.locator('.grid-row[data-id]').first().click()
    await dialog.getByText(alert.next_step).waitFor()

    const text = await dialog.innerText()
    expect(/\d{4}, \d\d:\d\d/.test(text) && !text.includes('UTC'), `the alert reads "${text}", want only local times`)
    await window.accessible()
    await window.picture('alert-remedy')
    await dialog.getByRole('button', { name: 'Silence…' }).click()
    const form = page.getByRole('dialog', { name: 'Silence alert' })
    await form.getByLabel('Reason').fill('known')
    await form.getByRole('button', { name: 'Silence', exact: true }).click()
    await dialog.getByText(/^Silenced by .* until the problem is solved: known$/).waitFor()
    await dialog.getByRole('button', { name: 'Run task' }).click()
    await until(
      'the alert is gone',
      async () => !(await grid.ask('GET', '/v1/alerts')).items.some((a) => a.id === alert.id),
    )
    expect(
      (await grid.ask('GET', `/v1/protection?q=${name}`)).items[0].status === 'unscheduled',
      'the client is not protected again',
    )
    await page.keyboard.press('Escape')
  })
}
