// @vitest-environment jsdom
import { screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import type { Conflict, Node } from '../src/api/types'
import { RemoveNodeDialog } from '../src/features/nodes/dialogs'
import { NodeDrawer } from '../src/features/nodes/NodeDrawer'
import { ServerPage } from '../src/features/nodes/ServerPage'
import { ServersPage } from '../src/features/nodes/ServersPage'
import { distinctSides, widthFor } from '../src/features/sync/Conflicts'
import { openPage } from './pages'

const server = {
  address: 'https://sesam-1:11401',
  user: 'bcm',
  fingerprint: 'ab',
  via: '',
  carrier: 'm1',
  drift_policy: 'report',
  passthrough: true,
  sni: 'sesam-1',
  error: '',
  lacks: {},
  entrances: [{ listen: 18000, to: 11001 }],
  ways: [
    { way: 'sni', listen: 0, at: ['https://sesam-1:7447'], closed: {} },
    { way: 'data', listen: 18000, at: ['m1:18000'], closed: {} },
  ],
}
const node = {
  id: 'n9',
  name: 'sesam-1',
  roles: ['sesam-server'],
  status: 'online',
  enabled: true,
  site: '',
  labels: {},
  mode: 'active',
  cluster_mode: 'managed',
  capacity: { total: 0, used: 0 },
  server,
}
const sync = { cluster_mode: 'managed', status: 'drift', drift: 2, error: '' }
const figures = {
  clients: 3,
  tasks: 4,
  by_status: { protected: 3 },
  last_24h: { succeeded: 3, warning: 0, failed: 1 },
  results_at: '2026-12-01T06:00:00Z',
  datastores: [{ id: 'd1', name: 'DISK', space: { total: 100, used: 10, free: 90, nearly_full: false } }],
}
const answers = { 'GET /v1/nodes/sesam-1': node }

async function openServer(changes: object, ...texts: string[]) {
  await openPage('/servers/$name', ServerPage, '/servers/sesam-1', {
    'GET /v1/servers/sesam-1': { ...node, sync, figures, ...changes },
    'GET /v1/sync/n9/diff': { missed_withdrawals: ['user ada was disabled'] },
  })
  for (const text of texts) await waitFor(() => expect(document.body).toHaveTextContent(text))
}

it('the drawer of a node leads to the page if it is a server', async () => {
  const nothing = () => undefined
  const { path } = await openPage(
    '/nodes',
    () => <NodeDrawer node="sesam-1" onClose={nothing} onMode={nothing} onDrain={nothing} onRemove={nothing} />,
    '/nodes',
    answers,
  )
  await waitFor(() => expect(path()).toBe('/servers/sesam-1'))
})

it('the page of a server shows its figures, its sync state and its ports', () =>
  openServer(
    {},
    '3 protected',
    '1 failed, 3 good',
    'DISKHas room',
    'Drifted 2 differences',
    'Data, port 11001m1:18000',
  ))

it('a disabled server names missed withdrawals, and its datastores are not green', () =>
  openServer(
    { enabled: false, status: 'disabled', sync: { ...sync, status: 'disabled', missed_withdrawals: 1 } },
    'User ada was disabled',
    'DISKUnknown',
  ))

it('the page of a server works without the rights for its figures', async () => {
  await openServer({ figures: undefined }, 'Connection')
  expect(screen.queryByText('Datastores')).toBeNull()
})

it.each([
  ['', ['s-3', 's-10', 's-2']],
  ['?sort=name', ['s-2', 's-3', 's-10']],
  ['?problem=clients', ['s-10']],
  ['?mode=standalone', ['s-2']],
  ['?q=MUNICH', ['s-3']],
])('the list of servers "%s" has %j', async (query, want) => {
  const items = [
    { name: 's-2', sync: { cluster_mode: 'standalone' } },
    { name: 's-3', status: 'offline', site: 'Munich' },
    { name: 's-10', figures: { ...figures, by_status: { overdue: 3 } } },
  ].map((own) => ({ ...node, sync, figures, id: own.name, ...own }))

  await openPage('/servers', ServersPage, `/servers${query}`, { 'GET /v1/servers': { items, total: 3 } })
  expect((await screen.findAllByText(/^s-\d+$/)).map((cell) => cell.textContent)).toEqual(want)
})

it('servers that agree share a column of a conflict', () => {
  const versions = { cluster: true, a: true, b: false, c: true }
  const sides = Object.entries(versions).map(([origin, enabled]) => ({ origin, facts: { enabled } }))
  const columns = distinctSides({ sides } as Conflict).map(({ servers }) => servers.join())
  expect(columns).toEqual(['cluster', 'a,c', 'b'])
})

it('the dialog to remove a server describes the effects on servers', async () => {
  await openPage(
    '/nodes',
    () => <RemoveNodeDialog nodes={[node as unknown as Node]} onClose={() => undefined} />,
    '/nodes',
    answers,
  )
  await screen.findByText(/The server itself stays unchanged/)
  expect(await screen.findByRole('checkbox', { name: /the cluster manages it/ })).toBeInTheDocument()
  expect(screen.queryByText(/certificate becomes invalid/)).toBeNull()
})

it('two origins of a conflict fit side by side on a phone', () => {
  expect(widthFor(2)).toBeLessThanOrEqual(390 - 2 * 14 - 2 * 17)
})
