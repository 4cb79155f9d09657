import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, until } from './lib.mjs'

const name = 'together'
const nowhere = 'https://127.0.0.1:1' // the objects with this address are disabled
const mailServer = { address: '127.0.0.1:1', from: 'old@example.org' }

const objects = {
  clients: {},
  groups: { rights: ['backups:read'] },
  schedules: { cron: '0 3 1 1 *' },
  tasks: { client: name, source: { paths: ['/usr/sbin'] } },
  users: { password: 'correct horse battery', groups: ['Operators'], servers: [] },
  receivers: { type: 'webhook', url: nowhere, enabled: false },
  providers: { issuer: nowhere, client_id: 'old', enabled: false },
}

/**
 * The forms by their source files. Each has the page and the buttons that open it, an entry to type or choose,
 * a change of another field by somebody else, and a check that the object has both.
 */
const formsOf = (server, remoteTask) => ({
  ClientForm: {
    path: `/v1/clients/${name}`,
    page: `/clients?edit=${name}`,
    type: ['Parallel backups', '3'],
    theirs: { labels: { team: 'red' } },
    hasBoth: (client) => client.parallel === 3 && client.labels.team === 'red',
  },
  AccessList: {
    path: `/v1/acls/clients/${name}`,
    page: `/clients/${name}`,
    buttons: ['Restrict access'],
    choose: ['Groups', 'Operators'],
    theirs: { users: [name] },
    hasBoth: (list) => list.groups.includes('Operators') && list.users.includes(name),
  },
  GroupForm: {
    path: `/v1/groups/${name}`,
    page: `/groups?group=${name}`,
    buttons: ['Edit'],
    type: ['Description', 'Night shift'],
    theirs: { rights: ['data:read'] },
    hasBoth: (group) => group.description === 'Night shift' && group.rights.join() === 'data:read',
  },
  ScheduleForm: {
    path: `/v1/schedules/${name}`,
    page: `/schedules?edit=${name}`,
    type: ['Window', '2h'],
    theirs: { cron: '0 4 2 1 *' },
    hasBoth: (schedule) => schedule.window === '2h0m0s' && schedule.cron === '0 4 2 1 *',
  },
  TaskForm: {
    path: `/v1/tasks/${name}`,
    page: `/tasks?edit=${name}`,
    type: ['Paths', '/srv'],
    theirs: { source: { paths: ['/usr/sbin'], exclude: ['*.tmp'] } },
    hasBoth: ({ source }) => source.paths.join() === '/srv' && source.exclude.join() === '*.tmp',
  },
  QuotaForm: {
    path: `/v1/repositories/${name}`,
    page: `/repositories?repository=${name}&edit=quota`,
    type: ['Quota in GiB', '2'],
    theirs: { auto_extend: false },
    hasBoth: (repository) => repository.quota === 2 * 2 ** 30 && repository.auto_extend === false,
  },
  UserDrawer: {
    path: `/v1/users/${name}`,
    page: `/users?user=${name}`,
    buttons: ['Edit groups'],
    choose: ['Groups', name],
    theirs: { full_name: 'Two Gether' },
    hasBoth: (user) => user.groups.includes(name) && user.full_name === 'Two Gether',
  },
  ProfileForm: {
    path: `/v1/users/${name}`,
    page: `/users?user=${name}`,
    buttons: ['Edit name and e-mail'],
    type: ['Full name', 'Two People'],
    theirs: { email: 'two@example.org' },
    hasBoth: (user) => user.full_name === 'Two People' && user.email === 'two@example.org',
  },
  ReceiverForm: {
    path: `/v1/receivers/${name}`,
    page: '/notifications',
    row: name,
    buttons: ['Edit'],
    type: ['Daily report at', '07:30'],
    theirs: { severity: 'critical' },
    hasBoth: (receiver) => receiver.report_at === '07:30' && receiver.severity === 'critical',
  },
  MailServerForm: {
    path: '/v1/mail-server',
    page: '/notifications',
    buttons: ['Mail server'],
    type: ['Sender', 'new@example.org'],
    theirs: { ...mailServer, address: '127.0.0.1:2' },
    hasBoth: (mail) => mail.from === 'new@example.org' && mail.address === '127.0.0.1:2',
  },
  ProviderForm: {
    path: `/v1/providers/${name}`,
    page: '/providers',
    buttons: ['Edit'],
    type: ['Claim with the groups', 'roles'],
    theirs: { client_id: 'theirs' },
    hasBoth: (provider) => provider.groups_claim === 'roles' && provider.client_id === 'theirs',
  },
  SettingsPage: {
    path: '/v1/settings',
    page: '/settings',
    type: ['Data read per verification (%)', '37'],
    theirs: { maintenance: { drill_files: 73 } },
    hasBoth: ({ maintenance }) => maintenance.verify_percent === 37 && maintenance.drill_files === 73,
  },
  StateCopiesForm: {
    path: '/v1/cluster/state-copies',
    page: '/settings',
    type: ['Latest copies to keep', '41'],
    theirs: { keep_daily: 43 },
    hasBoth: (copies) => copies.keep_last === 41 && copies.keep_daily === 43,
  },
  ServerSettings: {
    path: `/v1/nodes/${server}`,
    page: `/nodes?node=${server}`,
    buttons: ['Settings'],
    choose: ['Drift policy for changes made on the server', /^Report/],
    theirs: { sni: 'together.example.org' },
    hasBoth: (node) => node.server.drift_policy === 'report' && node.server.sni === 'together.example.org',
  },
  RemoteTaskForm: {
    path: `/v1/tasks/${remoteTask}`,
    page: `/tasks?edit=${remoteTask}`,
    type: ['Paths', '/together'],
    theirs: { max_age: '999h' },
    hasBoth: (task) => task.source.paths.join() === '/together' && task.max_age === '999h0m0s',
  },
})

/** Two people change different fields of an object at the same time, and both changes stay. */
export async function together(report, window, grid, server) {
  const { items } = await grid.ask('GET', `/v1/tasks?origin=${server}&q=mover`)
  const forms = formsOf(server, items[0].id)

  await report.check('each form that edits an object is tried by two people', async () => {
    const untried = formsInSource().filter((form) => !(form in forms))
    expect(untried.length === 0, `add ${untried.join(', ')} to together.mjs`)
  })

  await grid.ask('PUT', untested('/v1/mail-server'), mailServer)
  for (const [kind, body] of Object.entries(objects)) await grid.ask('POST', untested(`/v1/${kind}`), { name, ...body })

  for (const [source, form] of Object.entries(forms)) {
    await report.check(`${source} keeps a change that is made while it saves`, () => saveSecond(window, grid, form))
  }

  await window.go('/command-line') // a page that asks for none of the objects
  await grid.ask('DELETE', '/v1/mail-server')
  for (const kind of Object.keys(objects).reverse()) await grid.ask('DELETE', `/v1/${kind}/${name}`)
}

function formsInSource() {
  const source = join(import.meta.dirname, '../src')

  return readdirSync(source, { recursive: true })
    .filter((file) => file.endsWith('.tsx') && /\bform\.save\(/.test(readFileSync(join(source, file), 'utf8')))
    .map((file) => basename(file, '.tsx'))
}

/** Keeps the managers from connecting to a mail server or a receiver. */
function untested(path) {
  return /\/v1\/(mail-server|receivers)/.test(path) ? `${path}?untested=true` : path
}

/** Fills in a form, and makes the other change at the worst time: when the form's request is on its way. */
async function saveSecond(window, grid, form) {
  const { page } = window
  const field = await fillIn(window, form)

  let theirs
  await page.route('**/v1/**', async (route) => {
    const method = route.request().method()
    if (method !== 'PATCH' && method !== 'PUT') return route.continue()

    theirs ??= grid.ask(method, untested(form.path), form.theirs)
    await theirs.catch(() => {}) // reported below
    return route.continue({ url: untested(route.request().url()) })
  })

  let stored
  try {
    await page.locator('form', { has: field }).evaluate((element) => element.requestSubmit())
    await until('the form saves', () => theirs?.then(() => true))
    await until('both changes are stored', async () => {
      stored = await grid.ask('GET', `${form.path}?consistent=true`)
      return form.hasBoth(stored)
    })
  } catch (error) {
    throw new Error(`${error.message}; got ${JSON.stringify(stored)}`)
  } finally {
    await page.unrouteAll({ behavior: 'wait' })
  }
}

async function fillIn(window, { page: address, row, buttons = [], type, choose }) {
  const { page } = window
  await window.go(address)
  if (row) await window.row(row).click()
  for (const button of buttons) await page.getByRole('button', { name: button, exact: true }).click()

  const [label, value] = type ?? choose
  const field = page.getByLabel(label, { exact: true }).and(page.locator('input, textarea'))
  await field.click()
  await (type ? field.fill(value) : page.getByRole('option', { name: value, exact: true }).click())

  return field
}
