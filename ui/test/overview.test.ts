import { describe, expect, it } from 'vitest'
import type { Alert, Backup, ClientProtection, Node } from '../src/api/types'
import { targetOf } from '../src/components/alerts/alerts'
import { buildTable } from '../src/features/cluster/topology'
import { type AttentionInput, attention, fitting, problemsText } from '../src/features/overview/attention'
import { headline } from '../src/features/overview/headline'
import { successRate } from '../src/features/overview/Tiles'

const node = (name: string, status: string) =>
  ({ id: name, name, status, mode: 'active', roles: ['backup-manager'], site: 'fra1', reason: '' }) as Node
const alert = (severity: string, kind: string, name: string, harm: string, noun = 'nodes') =>
  ({
    id: `${kind}:${noun}:${name}`,
    severity,
    kind,
    object: { kind: noun, id: name, name },
    since: null,
    harm,
    next_step: 'Start its agent.',
  }) as Alert
const failed = (id: string, error: string, task = '') =>
  ({ id, task, client: 'c', error, finished_at: 't' }) as unknown as Backup

const nothing: AttentionInput = { alerts: undefined, failed: undefined }
const titles = (known: Partial<AttentionInput>) =>
  attention({ ...nothing, ...known }).map((item) => `${item.severity} ${item.title}`)

describe('attention list', () => {
  it('is empty without problems or data', () => {
    expect(titles({})).toEqual([])
    expect(titles({ alerts: [], failed: [] })).toEqual([])
  })

  it('shows harm and next step of alerts by their severity', () => {
    const alerts = [
      alert('notice', 'no_state_copies', '', 'A hint.'),
      alert('warning', 'copy_behind', 'r', 'Data is at risk.'),
      alert('critical', 'sync_failing', 's', 'Users may be outdated.'),
    ]
    expect(titles({ alerts })).toEqual(['bad Users may be outdated.', 'warn Data is at risk.', 'info A hint.'])
    expect(attention({ ...nothing, alerts })[1]).toMatchObject({
      note: 'Start its agent.',
      to: { page: 'alerts', search: { alert: 'copy_behind:nodes:r' } },
    })
  })

  it('says why it has more problems than there are alerts', () => {
    const alerts = [alert('warning', 'copy_behind', 'r', 'Data is at risk.')]
    const text = (...backups: Backup[]) => problemsText(attention({ alerts, failed: backups }), 0)
    expect(text()).toBe('1 problem needs attention.')
    expect(text(failed('b', 'full'))).toBe('2 problems need attention: 1 alert and 1 without an alert.')
  })

  it('combines many alerts of one kind', () => {
    const alerts = Array.from({ length: 44 }, (_, i) => alert('critical', 'node_offline', `n${i}`, `n${i} is offline`))
    const [item, ...more] = attention({ ...nothing, alerts })
    expect(item).toMatchObject({
      title: 'Node offline: 44 alerts',
      note: 'n0: Start its agent. (43 more)',
      combines: 44,
      to: { page: 'alerts', search: { kind: 'node_offline' } },
    })
    expect(more).toEqual([])
  })

  it('leaves failed tasks to their alerts, so that repaired ones are gone', () => {
    const alerts = [alert('warning', 'backup_failed', 'x', 'Task x has no backup.', 'tasks')]
    const both = {
      alerts,
      failed: [failed('1', 'no route', 'x'), failed('2', 'repaired', 'y'), failed('3', 'no room')],
    }
    expect(titles(both)).toEqual(['warn Task x has no backup.', 'warn Backup of c failed'])
  })

  it('shows the common cause of many failures', () => {
    const items = Array.from({ length: 6 }, (_, i) => failed(`b${i}`, 'target refused connection'))
    const [item] = attention({ ...nothing, failed: items })
    expect(item).toMatchObject({
      title: '6 backups without a task failed in the last 24 hours',
      note: 'Cause: target refused connection',
    })
  })
})

describe('protection', () => {
  it.each([
    [0, 0, 0, 'No clients yet'],
    [1, 0, 1, 'Your client is protected'],
    [1, 0, 0, '0 of 1 client protected'],
    [6, 0, 2, '2 of 6 clients protected'],
    [1200, 0, 1200, 'All 1,200 clients are protected'],
    [1200, 1, 1199, '1 of 1,200 clients needs attention'],
    [3, 2, 1, '2 of 3 clients need attention'],
  ])('of %s clients, %s with problems and %s protected', (clients, wrong, safe, says) => {
    expect(headline(clients, wrong, safe)).toBe(says)
  })
})

describe('alert targets', () => {
  it('are the pages on which the next step can be done', () => {
    const to = (kind: string, name: string, noun: string) => targetOf({ kind, object: { kind: noun, id: name, name } })
    expect(to('node_offline', 'a', 'nodes')).toEqual({ page: 'nodes', search: { node: 'a' } })
    expect(to('sync_drift', 's', 'nodes')).toEqual({ page: 'sync', search: { server: 's' } })
    expect(to('sync_conflict', 'ada', 'users')).toEqual({ page: 'sync' })
    expect(to('backup_overdue', 't', 'tasks')).toEqual({ page: 'tasks', search: { task: 't' } })
    expect(to('task_without_schedule', 't', 'tasks')).toEqual({ page: 'tasks', search: { edit: 't' } })
    expect(to('no_state_copies', '', 'cluster')).toEqual({ page: 'settings', hash: 'state-copies' })
    expect(to('source_missing', 't', 'tasks')).toEqual({ page: 'tasks', search: { edit: 't' } })
    expect(to('client_without_task', 'c', 'clients')).toEqual({ page: 'tasks', search: { edit: '?', of: 'c' } })
    expect(to('copy_behind', 'r', 'repositories')).toEqual({ page: 'repositories', search: { repository: 'r' } })
    expect(to('approval_pending', 'x', 'tasks').page).toBe('approvals')
    expect(to('no_leader', '', 'cluster').page).toBe('cluster')
  })
})

describe('topology', () => {
  it('has a column for each site and a row for each role that has nodes', () => {
    const table = buildTable([
      { site: '', role: 'backup-storage', status: 'online', nodes: 1 },
      { site: 'muc1', role: 'backup-manager', status: 'online', nodes: 3 },
      { site: 'muc1', role: 'backup-manager', status: 'offline', nodes: 1 },
      { site: 'ams2', role: 'cluster-manager', status: 'online', nodes: 1 },
    ])
    expect(table.sites).toEqual(['ams2', 'muc1', ''])
    expect(table.rows.map((row) => [row.role, row.places.map((p) => p.total)])).toEqual([
      ['backup-manager', [0, 4, 0]],
      ['backup-storage', [0, 0, 1]],
    ])
    expect(table.rows[0]!.places[1]!.by).toMatchObject({ online: 3, offline: 1 })
  })

  it('shows nodes by name if there are few and all are known', () => {
    const cells = [{ site: 'fra1', role: 'backup-manager', status: 'online', nodes: 2 }]
    const named = (nodes: Node[]) => buildTable(cells, nodes).rows[0]!.places[0]!.nodes?.map((n) => n.name)
    expect(named([node('a', 'online'), node('b', 'online')])).toEqual(['a', 'b'])
    expect(named([node('a', 'online')])).toBeUndefined()
    const many = Array.from({ length: 7 }, (_, i) => node(`n${i}`, 'online'))
    expect(buildTable([{ ...cells[0]!, nodes: 7 }], many).rows[0]!.places[0]!.nodes).toBeUndefined()
  })

  it('counts nodes in unknown states', () => {
    expect(
      buildTable([{ site: 'a', role: 'backup-manager', status: 'dreaming', nodes: 2 }]).rows[0]!.places[0]!.total,
    ).toBe(2)
  })
})

it('lists a client that needs attention once: by its alert, or else by itself', () => {
  const client = (name: string, status: string) =>
    ({ id: name, client: name, status, reason: 'why', tasks: [{ task: `${name}-files` }] }) as ClientProtection
  const clients = [client('a', 'overdue'), client('b', 'unprotected'), client('c', 'retired')]
  const alerts = [alert('warning', 'backup_overdue', 'a-files', 'a is overdue', 'tasks')]

  expect(attention({ alerts, clients, failed: undefined }).map(({ title }) => title)).toEqual([
    'b: not protected',
    'a is overdue',
  ])
})

it('lists the clients of a server with the same problem once, and apart from namesakes', () => {
  const clients = ['s1', 's1', 's2'].map((origin, i) => {
    const id = `${origin}.client.${`${i}`.repeat(24)}`
    return { id, origin, client: 'a', status: 'at_risk', reason: origin, tasks: [{ task: 't' }] } as ClientProtection
  })
  const alerts = [alert('warning', 'client_without_task', 'a', 'a has no task', 'clients')]

  const titles = attention({ alerts, clients, failed: undefined }).map(({ title }) => title)
  expect(titles.sort()).toEqual(['Clients on s1: at risk', 'a has no task', 'a on s2: at risk'])
})

it('shows 100 % only without failures', () => {
  expect([successRate(10, 10), successRate(99_999, 100_000), successRate(0, 3)]).toEqual(['100 %', '99.9 %', '0.0 %'])
})

it.each([
  [0, 10, 2],
  [203, 10, 4],
  [203, 200, 2],
  [500, 200, 6],
])('shows in %i px so many entries with causes of %i letters: %i', (height, letters, want) => {
  const item = { key: '', severity: 'bad', title: 'Failed', note: 'x'.repeat(letters), to: { page: 'alerts' } } as const
  expect(fitting(Array(9).fill(item), height)).toHaveLength(want)
})
