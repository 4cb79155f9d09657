// @vitest-environment jsdom
import { screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import type { Node } from '../src/api/types'
import { RemoveNodeDialog } from '../src/features/nodes/dialogs'
import { NodeDrawer } from '../src/features/nodes/NodeDrawer'
import { widthFor } from '../src/features/sync/Conflicts'
import { drawer, openPage } from './pages'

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
  mode: 'active',
  cluster_mode: 'managed',
  capacity: { total: 0, used: 0 },
  server,
}
const idle = { clients: [], without_runner: [], waiting: [], only_copies: [], backups: [], jobs: [], servers: [] }
const answers = {
  'GET /v1/nodes/sesam-1': node,
  'GET /v1/nodes/n9/impact': idle,
  'GET /v1/sync': {
    items: [{ id: 'n9', node: 'sesam-1', cluster_mode: 'managed', status: 'drift', drift: 2, error: '' }],
    total: 1,
  },
}

it('the drawer of a server shows its sync state, its ports and the impact of a failure', async () => {
  const nothing = () => undefined
  await openPage(
    '/nodes',
    () => <NodeDrawer node="sesam-1" onClose={nothing} onMode={nothing} onDrain={nothing} onRemove={nothing} />,
    '/nodes',
    answers,
  )
  const says = await drawer()
  await waitFor(() => expect(says).toHaveTextContent('Drifted 2 objects'))
  await waitFor(() => expect(says).toHaveTextContent('The server’s own tasks won’t run until it is back.'))
  expect(says).not.toHaveTextContent('No backups stop')
  expect(says).toHaveTextContent('Data, port 11001m1:18000')
  expect(says).toHaveTextContent('This name must resolve to the managers.')
})

it('the dialog to remove a server describes the effects on servers', async () => {
  await openPage(
    '/nodes',
    () => <RemoveNodeDialog nodes={[node as unknown as Node]} onClose={() => undefined} />,
    '/nodes',
    answers,
  )
  await screen.findByText(/The server itself stays unchanged/)
  expect(screen.getByRole('checkbox', { name: 'Remove even though the cluster manages it' })).toBeInTheDocument()
  expect(screen.queryByText(/certificate becomes invalid/)).toBeNull()
})

it('two origins of a conflict fit side by side on a phone', () => {
  expect(widthFor(2)).toBeLessThanOrEqual(390 - 2 * 14 - 2 * 17)
})
