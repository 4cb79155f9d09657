// @vitest-environment jsdom
import { notifications } from '@mantine/notifications'
import { fireEvent, screen, waitFor, within } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Alert, Node } from '../src/api/types'
import { MoveDialog } from '../src/components/moves/MoveDialog'
import { MovesCard } from '../src/components/moves/Moves'
import { AlertDrawer } from '../src/features/alerts/AlertDrawer'
import { ClientPage } from '../src/features/clients/ClientPage'
import { RemoveClients } from '../src/features/clients/RemoveClients'
import { DrainDialog, RemoveNodeDialog } from '../src/features/nodes/dialogs'
import { remoteChangeOf, remoteDraftOf } from '../src/features/tasks/remoteDraft'
import { TaskFormDrawer } from '../src/features/tasks/TaskForm'
import { type Answers, noImpact, openPage } from './pages'

afterEach(() => void vi.unstubAllGlobals().restoreAllMocks())

const at = '2026-01-01T00:00:00Z'
const nothing = () => undefined
const list = (...items: object[]) => ({ items, total: items.length })
const server = (name: string, changes = {}) =>
  ({
    id: name,
    name,
    status: 'online',
    mode: 'active',
    cluster_mode: 'managed',
    server: { scheduled_tasks: 3 },
    ...changes,
  }) as Node
const planned = (client: string, changes = {}) => ({
  client,
  tasks: [],
  blockers: [],
  gains: [],
  notes: [],
  ...changes,
})
const plan = (...clients: object[]) => ({ to: 'b', clients, notes: [], host_command: 'sm_setup set_client b' })
const move = { id: 'm', client: 'web', from: 'a', to: 'b', former: ['a'], status: 'failed', tasks: [], updated_at: at }
const client = { id: 'c1', name: 'web', origin: 'b', seen_at: at }

async function open(content: ReactNode, answers: Answers = {}) {
  const { asked } = await openPage('/clients/$client', () => content, '/clients/c1', {
    'GET /v1/nodes': list(server('a'), server('b'), server('c', { cluster_mode: 'standalone' })),
    'GET /v1/nodes/b/objects': list({ name: 'DISK' }),
    'POST /v1/moves': plan(planned('web')),
    ...answers,
  })
  return { asked, sent: (request = 'POST /v1/moves') => asked.findLast(({ what }) => what === request)?.body }
}

const click = async (text: string | RegExp) => fireEvent.click(await screen.findByText(text))
const field = (label: string | RegExp) => screen.findByLabelText(label, { selector: 'input' })

async function choose(label: string | RegExp, name: string) {
  fireEvent.click(await field(label))
  fireEvent.click(await screen.findByRole('option', { name }))
}

describe('move dialog', () => {
  const dialog = <MoveDialog opened from="a" to="b" onClose={nothing} />

  it('drains a server with the choices of the preview', async () => {
    const { sent } = await open(<DrainDialog nodes={[server('a')]} onClose={nothing} onDone={nothing} />)
    await choose('To server', 'b (3 tasks)')
    expect(screen.queryByText('c (3 tasks)')).toBeNull()
    await choose(/^Media pool/, 'DISK')
    const request = { from: 'a', to: 'b', pools: { '*': 'DISK' } }
    await waitFor(() => expect(sent()).toEqual({ ...request, dry_run: true }))
    await click('Move 1 client')
    await waitFor(() => expect(sent()).toEqual({ ...request, dry_run: false }))
  })

  it('names each gain once for 200 clients, and each client that can’t move', async () => {
    const many = Array.from({ length: 200 }, (_, n) => planned(`web-${n}`, { gains: ['user ada'] }))
    await open(dialog, { 'POST /v1/moves': plan(...many, planned('vm', { blockers: ['it is virtual'] })) })
    await screen.findByText('Move 200 clients')
    expect(within(screen.getByText('user ada')).getByText('200 clients')).toBeVisible()
    expect(screen.getByLabelText('1 client can’t move')).toHaveTextContent('it is virtual vm')
    expect(screen.getByText('sm_setup set_client b')).toBeVisible()
  })

  it('starts nothing if no client can move', async () => {
    await open(dialog, { 'POST /v1/moves': plan(planned('vm', { blockers: ['it is virtual'] })) })
    await screen.findByText('it is virtual')
    expect(screen.getByText('Move').closest('button')).toBeDisabled()
  })

  it('says that a second person must grant the move', async () => {
    const approval = Response.json({ reason: 'it shortens' }, { status: 202, headers: { 'Bcm-Approval': 'x' } })
    const answers = [plan(planned('web')), approval]
    await open(dialog, { 'POST /v1/moves': () => answers.shift() })
    await click('Move 1 client')
    await screen.findByText(/waits for approval: it shortens/)
    expect(screen.getByText('Move 1 client').closest('button')).toBeDisabled()
  })

  it.each([
    ['node_offline', 'Move clients…', 'Move the clients of b', ''],
    ['definitions_lost', 'Bring back or move…', 'Move the clients of b', 'b (3 tasks)'],
    ['move_unfinished', 'Repeat…', 'Move web', 'b (3 tasks)'],
  ])('opens from the alert %s', async (kind, button, title, target) => {
    const alert = { kind, object: { kind: 'nodes', id: 'b', name: 'b' } } as Alert
    await open(<AlertDrawer alert={alert} solved={false} onClose={nothing} />, { 'GET /v1/moves': list(move) })
    await click(button)
    await screen.findByText(title)
    expect(await field('To server')).toHaveValue(target)
  })
})

it.each([
  ['active', 0],
  ['draining', 1],
])('all moves are repeated only for a drain: %s', async (mode, buttons) => {
  const answers = { 'GET /v1/nodes': list(server('a', { mode })), 'GET /v1/moves': list(move) }
  const { sent } = await open(<MovesCard server="b" />, answers)
  await click('Repeat…')
  await waitFor(() => expect(sent()).toMatchObject({ client: 'a/web', to: 'b' }))
  expect(screen.queryAllByText('Repeat all of a…')).toHaveLength(buttons)
})

it('the page of a client has the backups of the servers of its move, and says if it is lost', async () => {
  const { asked } = await open(<ClientPage />, { 'GET /v1/clients/c1': { ...client, move, lost: true } })
  await screen.findByText(/b has lost this client/)
  const origins = () => asked.find(({ what }) => what === 'GET /v1/backups')?.query.getAll('origin')
  await waitFor(() => expect(origins()).toEqual(['b', 'a']))
})

it('a client that was only disabled is not reported as removed', async () => {
  const show = vi.spyOn(notifications, 'show')
  await open(<RemoveClients clients={[client]} onClose={nothing} onDone={nothing} />, {
    'DELETE /v1/clients/c1': { message: 'web has savesets' },
  })
  fireEvent.change(await field(/to confirm/), { target: { value: 'web' } })
  await click('Remove')
  await waitFor(() => expect(show.mock.calls.map(([{ message }]) => message)).toEqual(['web has savesets']))
})

it('the removal of a server names its clients and unstopped tasks', async () => {
  const impact = { clients: [{ name: 'web', blockers: [] }], savesets: 0, unstopped: 2, deleted: [] }
  await open(<RemoveNodeDialog nodes={[server('a')]} onClose={nothing} />, {
    'GET /v1/nodes/a/impact': { ...noImpact, server: impact },
  })
  await screen.findByText(/old tasks of 2 moved clients/)
  expect(document.body).toHaveTextContent('responsible for 1 client. web')
})

describe('task of a server', () => {
  const weekly = { schedule: 'Weekly', level: 'full', pool: 'TAPE', enabled: true }
  const before = { ...remoteDraftOf(), ...weekly }

  it.each([
    [{ paths: '/srv' }, 2, { source: { paths: ['/srv'] } }],
    [{ max_age: '2d' }, 2, { max_age: '2d' }],
    [{ pool: 'DISK' }, 1, { pool: 'DISK' }],
    [{ schedule: '', level: 'copy', pool: 'DISK' }, 1, { schedule: '' }],
    [{ schedule: '' }, 2, { schedule: '', level: 'full' }],
  ])('sends only the change %j, with %i events', (change, events, want) => {
    expect(remoteChangeOf(before, { ...before, ...change }, events)).toEqual(want)
  })

  it('changes the chosen one of several events', async () => {
    const events = [weekly, { ...weekly, schedule: 'Daily' }]
    const { sent } = await open(<TaskFormDrawer task="t1" client="" like="" onClose={nothing} />, {
      'GET /v1/tasks/t1': { ...client, id: 't1', client: 'web', source: { paths: ['/etc'] }, events },
    })
    await choose('Event to change', 'Daily: full to TAPE')
    expect(await field('Schedule')).toBeDisabled() // the level alone would select both
    await choose('Media pool', 'DISK')
    await click('Save')
    await waitFor(() => expect(sent('PATCH /v1/tasks/t1')).toEqual({ schedule: 'Daily', level: 'full', pool: 'DISK' }))
  })
})
