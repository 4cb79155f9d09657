import type { Browser } from 'playwright-core'
import type { Grid } from '../grid.mjs'
import { expect, until } from '../lib.mjs'
import type { Report } from '../report.mjs'
import { known } from './fill.ts'
import { listAll } from './fixtures.ts'
import { formsOf, front, logIn, pagesOf, visit } from './screen.ts'
import { setMode, settle } from './traffic.ts'
import { walk } from './walk.ts'

async function logInAs(browser: Browser, grid: Grid, name: string, group: string) {
  await grid.ask('POST', '/v1/users', { name, password: known.password, groups: [group], servers: [] })
  return logIn(browser, grid.managers[0].url, { name, password: known.password })
}

async function checkNoRefusals(grid: Grid, user: string) {
  const refusals = await listAll(grid, `/v1/events?by=user:${user}&result=denied`)
  expect(refusals.length === 0, `the audit trail has: ${refusals.map(({ detail }) => detail).join('; ')}`)
}

/** A member of each predefined group, and a limited user, click all that they are offered. */
export async function roles(report: Report, browser: Browser, grid: Grid) {
  const rights = ['backups:read', 'backups:run', 'backups:restore', 'data:read']
  await grid.ask('POST', '/v1/groups', { name: 'Help desk', rights, clients: ['aa-client'] })
  const groups = (await listAll(grid, '/v1/groups?origin=cluster&predefined=true')).map(({ name }) => name)

  // The test of the forms walks as a superuser.
  for (const [at, group] of [...groups.filter((name) => name !== 'Superusers'), 'Help desk'].entries()) {
    await report.check(`a member of ${group} is offered only what the group allows`, async () => {
      const { page, context, errors } = await logInAs(browser, grid, `member-${at}`, group)
      const faults = new Set<string>()

      for (const path of await pagesOf(page)) {
        await walk(page, path, async (way) => {
          if ((await formsOf(page)).length > 0) {
            await front(page)
              .locator('form[name]')
              .evaluateAll((all: HTMLFormElement[]) =>
                all.forEach((form) => form.querySelector<HTMLElement>('[type=submit]')?.click()),
              )
            await settle(page)
          }

          const refused = page.locator(
            '.mantine-Notification-root, form > p.cell-muted:has(+ .dialog-buttons [type=submit]:enabled)',
          )
          if (await refused.filter({ hasText: 'You need the right' }).count()) faults.add(JSON.stringify(way))
        })
      }

      const all = [...faults, ...errors, ...new Set(await page.evaluate(() => traffic.denied))]
      await context.close()
      expect(all.length === 0, all.join('\n'))
      await checkNoRefusals(grid, `member-${at}`)
    })
  }

  await report.check('an open console follows a change of its user’s rights', async () => {
    await grid.ask('POST', '/v1/groups', { name: 'changing', rights: ['nodes:read', 'users:read'] })
    const { page, context } = await logInAs(browser, grid, 'changing', 'changing')
    await setMode(page, 'pass')
    await visit(page, '/users')
    await page.locator('header').getByText('Live', { exact: true }).waitFor()

    await grid.ask('PATCH', '/v1/groups/changing', { rights: ['nodes:read', 'data:read'] })
    await page.getByText('You can’t open this page').waitFor()
    await page.getByRole('link', { name: 'Clients' }).waitFor()
    await until('it is live again', () => page.locator('header').getByText('Live', { exact: true }).isVisible())
    expect((await page.getByText('has not responded').count()) === 0, 'it reports an outage')

    await context.close()
    await checkNoRefusals(grid, 'changing')
  })
}
