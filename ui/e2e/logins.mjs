import { expect, launch, Window } from './lib.mjs'

/** Passkeys belong to a host name, which only the browser of this test knows. */
const host = 'bcm.test'
const user = { name: 'hedi', password: 'a long enough passphrase' }

/** Providers, and a help desk that has one client and needs a second factor. */
export async function logins(report, admin, grid, manager) {
  await providers(report, admin)

  const { hostname, port } = new URL(manager.url)
  const browser = await launch(`--host-resolver-rules=MAP ${host} ${hostname}`, '--ignore-certificate-errors')
  try {
    const window = await Window.open(browser, `https://${host}:${port}`)
    await helpDesk(report, window, grid)
  } finally {
    await browser.close()
  }
}

async function providers(report, window) {
  const { page } = window
  await report.check('the form for a provider names what is missing', async () => {
    await window.visit('/providers', 'Providers')
    await page.getByRole('button', { name: 'Add provider' }).first().click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Name', { exact: true }).fill('corp')
    await window.expecting(/422/, async () => {
      await dialog.getByRole('button', { name: 'Add', exact: true }).click()
      await dialog.locator('.mantine-InputWrapper-error, [role=alert]').first().waitFor()
    })
    await window.accessible()
    await window.picture('provider-add')
    await page.keyboard.press('Escape')
    await dialog.waitFor({ state: 'hidden' })
  })
}

async function helpDesk(report, window, grid) {
  const { page } = window
  const [own, other] = (await grid.ask('GET', '/v1/clients?origin=cluster&sort=name')).items
  let codes = []

  await grid.ask('PATCH', '/v1/settings', { console: { urls: [window.base] } })
  await grid.ask('POST', '/v1/groups', {
    name: 'Desk',
    rights: ['backups:read', 'backups:restore', 'data:read'],
    clients: [own.name],
    require_factor: true,
  })
  await grid.ask('POST', '/v1/users', { ...user, groups: ['Desk'] })

  const devices = await window.context.newCDPSession(page)
  await devices.send('WebAuthn.enable')
  await devices.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
      defaultBackupEligibility: true, // as passkeys that are synchronised
      defaultBackupState: true,
    },
  })

  async function enterPassword() {
    await window.context.clearCookies()
    await window.go('/login')
    await page.getByLabel('Name').fill(user.name)
    await page.getByLabel('Password', { exact: true }).fill(user.password)
    await page.getByRole('button', { name: 'Log in' }).click()
  }

  async function enterCode(code) {
    await enterPassword()
    await page.getByLabel('Code of your app, or a recovery code').fill(code)
    await page.getByRole('form', { name: 'Second factor' }).getByRole('button', { name: 'Log in' }).click()
  }

  const loggedIn = () => page.locator('header').getByText('Live', { exact: true }).waitFor()

  await report.check('a user who needs a second factor adds a passkey at the first login', async () => {
    await enterPassword()
    await page.getByRole('button', { name: 'Add passkey' }).click()
    await window.picture('enrol')
    await page.getByRole('dialog').getByRole('button', { name: 'Add', exact: true }).click()
    const shown = page.getByRole('dialog', { name: 'Recovery codes' })
    codes = (await shown.innerText()).match(/\b\w{4,}(-\w{4,})+\b/g) ?? []
    expect(codes.length === 10, `got the recovery codes ${codes}`)
    await window.picture('recovery-codes')
    await page.keyboard.press('Escape')
    await loggedIn()
  })
  await report.check('the passkey logs the user in', async () => {
    await enterPassword()
    await page.getByRole('button', { name: 'Use a passkey' }).waitFor()
    await window.accessible()
    await window.picture('second-factor')
    await page.getByRole('button', { name: 'Use a passkey' }).click()
    await loggedIn()
    await window.picture('help-desk')
  })
  await report.check('the help desk sees only its client and its pages', async () => {
    await window.visit('/clients', 'Clients')
    await window.row(own.name).first().waitFor()
    expect((await window.row(other.name).count()) === 0, `${other.name} is shown`)
    const entries = (await page.locator('.rail-link').allInnerTexts()).join()
    expect(!/Users|Nodes|Cluster/.test(entries), `the navigation has ${entries}`)
    await window.visit('/logins', 'Logins')
    await window.accessible()
    await window.picture('logins')
  })
  await report.check('an answer of the passkey works once, also at three managers at the same moment', async () => {
    const sent = new Promise((resolve) => page.route('**/v1/login/finish', resolve, { times: 1 }))
    await enterPassword()
    await page.getByRole('button', { name: 'Use a passkey' }).click()
    const route = await sent
    const body = route.request().postDataJSON()
    const answers = await Promise.allSettled(grid.managers.map((m) => grid.ask('POST', '/v1/login/finish', body, m)))
    await route.abort()
    expect(answers.filter(({ status }) => status === 'fulfilled').length === 1, JSON.stringify(answers))
  })
  await report.check('the console can’t leave the domain of passkeys by mistake', async () => {
    const refusal = await grid.ask('PATCH', '/v1/settings', { console: { urls: ['https://other.test'] } }).catch(String)
    expect(/409.*would stop working/.test(refusal), JSON.stringify(refusal))
  })
  await report.check('a recovery code works once', async () => {
    await enterCode(codes[0])
    await loggedIn()
    await enterCode(codes[0])
    await page.getByRole('form', { name: 'Second factor' }).getByRole('alert').waitFor()
  })
}
