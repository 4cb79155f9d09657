import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Grid } from '../grid.mjs'
import { expect, type Window } from '../lib.mjs'
import type { Report } from '../report.mjs'
import { backUp, listAll } from './fixtures.ts'
import { visit } from './screen.ts'
import { setMode } from './traffic.ts'

/** Everyday jobs that depend on objects being known by their IDs and by their paths on the client. */
export async function jobs(report: Report, window: Window, grid: Grid, dir: string) {
  const { page } = window
  const create = (noun: string, body: object) => grid.ask('POST', `/v1/${noun}`, body)
  const choose = async (label: string, at: number) => {
    await page.getByLabel(label, { exact: true }).first().click()
    await page.getByRole('listbox', { name: label }).getByRole('option').nth(at).click()
  }
  await setMode(page, 'pass')

  await report.check(
    'a folder is restored by date after its task got a second one, and from another task',
    async () => {
      const [office, other, mail] = ['office', 'other', 'mail'].map((name) => join(dir, name)) as [
        string,
        string,
        string,
      ]
      for (const folder of [join(office, 'letters'), other, mail]) mkdirSync(folder, { recursive: true })
      for (const file of ['letters/kept.txt', 'letters/lost.txt', '../mail/inbox'])
        writeFileSync(join(office, file), file)

      await create('clients', { name: 'office' })
      await create('tasks', { name: 'mail', client: 'office', source: { paths: [mail] } })
      await create('tasks', { name: 'office', client: 'office', source: { paths: [office] } })
      await backUp(grid, ['mail'])
      await backUp(grid, ['office'])
      rmSync(join(office, 'letters/lost.txt'))
      await grid.ask('PATCH', '/v1/tasks/office', { source: { paths: [office, other] } })
      await backUp(grid, ['office'])

      await visit(page, '/clients/office')
      await page.getByRole('link', { name: 'Restore…' }).click()
      await page.getByRole('button', { name: 'other', exact: true }).waitFor()
      const deleted = page.getByRole('region', { name: 'Deleted files' })
      const [newest] = await listAll(grid, '/v1/backups?task=office&sort=-created_at')
      const atTop = await grid.ask('GET', `/v1/backups/${newest!.id}/files/deleted?path=/`)
      expect(atTop.total === 0, `the top folder lists ${JSON.stringify(atTop.items)} as deleted`)

      for (const name of ['office', 'letters']) await page.getByRole('button', { name, exact: true }).last().click()
      await deleted.getByText('lost.txt').waitFor()
      await window.picture('restore-by-date')
      await choose('Backup of', 1)
      await page.getByLabel('Select lost.txt').waitFor()
      await choose('Task', 1)
      await page.getByLabel('Select inbox').waitFor()
    },
  )

  await report.check('a new task doesn’t inherit the result of a removed one with its name', async () => {
    await grid.ask('DELETE', '/v1/tasks/mail')
    await create('tasks', { name: 'mail', client: 'aa-client', source: { paths: [join(dir, 'new-mail')] } })
    await visit(page, '/tasks?task=mail')
    await page.getByRole('dialog').getByText('never run').waitFor()
  })

  await report.check('a user is renamed by keyboard, and the drawer follows', async () => {
    await create('users', { name: 'paul', password: 'a long enough password', groups: ['Operators'], servers: [] })
    await visit(page, '/users?user=paul')
    await page.getByRole('button', { name: 'Edit name and e-mail' }).press('Enter')
    await page.keyboard.press('Control+a')
    for (const text of ['paula ', 'Paula Meyer', 'paula@example.org']) {
      await page.keyboard.type(text)
      await page.keyboard.press(text.includes('@') ? 'Enter' : 'Tab')
    }
    await page.getByRole('dialog').getByText('paula@example.org', { exact: true }).waitFor()
    await page.getByRole('dialog').getByRole('heading', { name: /paula/ }).waitFor()
    expect((await grid.ask('GET', '/v1/users/paula')).full_name === 'Paula Meyer', 'the full name was not saved')
  })

  await report.check('the audit trail is searched by the words that it shows', async () => {
    await visit(page, '/audit?q=removed')
    await page.getByRole('button', { name: /^Show “.* removed”/ }).waitFor()
    await window.picture('audit-search')
    await page.getByRole('button', { name: /^Show “.* removed”/ }).click()
    await page.locator('.grid-row').getByText('Task removed').first().waitFor()
  })

  await report.check('a token gets all rights only by choice', async () => {
    await visit(page, '/tokens?kind=api')
    await page.getByRole('button', { name: 'Create API token' }).first().click()
    const [rights, send] = [page.getByPlaceholder('Choose at least one'), page.locator('form [type=submit]')]
    await rights.fill('data:read')
    await rights.press('Tab')
    expect(await send.isDisabled(), 'it can be created without a choice')

    await rights.fill('data:read')
    await page.locator('[role=option][data-combobox-selected]').waitFor()
    await rights.press('Enter')
    await page.getByLabel('Description', { exact: true }).click()
    await window.picture('token-rights')
    await send.click()
    await page.getByText('It has only the rights data:read.').waitFor()
  })

  await report.check('a refused task leaves no new client behind', async () => {
    await visit(page, '/tasks?edit=%3F')
    await page.getByPlaceholder('Choose a client').fill('stray')
    await page.getByRole('option', { name: 'stray' }).click()
    await page.getByLabel('Paths', { exact: true }).fill(join(dir, 'stray'))
    await page.getByText('Name, retention and other options').click()
    await page.getByLabel('Name', { exact: true }).fill('office')
    await page.getByRole('dialog').getByRole('button', { name: 'Create task' }).click()
    await page.locator('form .error-panel, form .mantine-InputWrapper-error').waitFor()
    expect((await listAll(grid, '/v1/clients?q=stray')).length === 0, 'the client exists')
  })
}
