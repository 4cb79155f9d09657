// @vitest-environment jsdom
import { fireEvent, screen, waitFor, within } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { isRemote, type Origin, ownedByCluster, refOf } from '../src/components/sesam/origin'
import { BackupPage } from '../src/features/backups/BackupPage'
import { BackupsPage } from '../src/features/backups/BackupsPage'
import { ClientsPage } from '../src/features/clients/ClientsPage'
import { GroupsPage } from '../src/features/groups/GroupsPage'
import { RepositoriesPage } from '../src/features/repositories/RepositoriesPage'
import { SchedulesPage } from '../src/features/schedules/SchedulesPage'
import { TasksPage } from '../src/features/tasks/TasksPage'
import { UsersPage } from '../src/features/users/UsersPage'
import { drawer, openPage, verbs } from './pages'

afterEach(() => void vi.unstubAllGlobals())

const at = '2026-01-01T00:00:00Z'
const empty = { index: 1, created_at: at, updated_at: at, labels: {} }
const placement = { managers: { sites: [], labels: {} }, storages: { sites: [], labels: {} }, spread: '' }
const run = {
  status: 'succeeded',
  attempt: 1,
  node: 'n',
  storages: [],
  started_at: at,
  finished_at: at,
  error: '',
  stats: { bytes: 4096 },
  progress: null,
  pinned: false,
  until: null,
  restore_tested_at: null,
  snapshot: '',
}

/** The fields of each kind of object besides id, name and origin. */
const nouns: [noun: string, one: string, page: () => ReactNode, fields: object][] = [
  ['clients', 'client', ClientsPage, { address: '', repository: '', copies: 0, parallel: 0, placement }],
  [
    'tasks',
    'task',
    TasksPage,
    {
      client: 'c',
      enabled: true,
      source: {},
      schedule: null,
      retention: {},
      nodes: [],
      priority: 0,
      retry: {},
      max_runtime: '',
      max_age: '',
      bandwidth: [],
      pre: [],
      post: [],
    },
  ],
  [
    'schedules',
    'schedule',
    SchedulesPage,
    {
      cron: '',
      zone: '',
      calendar: [],
      enabled: true,
      paused: false,
      missed: '',
      window: '',
      jitter: '',
      tasks: 0,
      next_at: null,
    },
  ],
  [
    'groups',
    'group',
    GroupsPage,
    {
      description: '',
      rights: [],
      rank: 0,
      members: 0,
      predefined: false,
      external: [],
      accounts: [],
      origins: ['sesam-1'],
    },
  ],
  [
    'users',
    'user',
    UsersPage,
    { accounts: [], servers: [], full_name: '', email: '', groups: [], enabled: true, origins: ['sesam-1'] },
  ],
  ['backups', 'backup', BackupsPage, { ...run, client: 'c', repository: '' }],
  ['repositories', 'repository', RepositoriesPage, { storages: [], clients: [], copies: [], quota: 0, filled: true }],
]

/** Returns a row of the cluster and one of an unreachable server, both with the same name. */
function rowsOf(noun: string, fields: object) {
  const row = (id: string) => ({
    ...empty,
    ...fields,
    id,
    name: 'same',
    ...(noun === 'backups' && { task: `of ${id}` }),
  })
  const ours = { ...row('own'), origin: 'cluster' }
  const theirs = { ...row('v1.x.far'), origin: 'sesam-1', seen_at: at, stale: true }
  return {
    ours,
    theirs,
    answers: {
      // Without backups:read, the plain list of clients takes the place of that of their protection.
      ...(noun === 'clients' && { 'GET /v1/me': { user: {}, rights: ['data:read', 'data:write', 'nodes:read'] } }),
      [`GET /v1/${noun}`]: { items: [ours, theirs], total: 2 },
      [`GET /v1/${noun}/same`]: ours,
      [`GET /v1/${noun}/v1.x.far`]: theirs,
    },
  }
}

const rowOf = async (id: string) => {
  await waitFor(() => expect(document.querySelector(`[data-id="${id}"]`)).not.toBeNull())
  return document.querySelector<HTMLElement>(`[data-id="${id}"]`)!
}

describe.each(nouns)('list of %s', (noun, _one, Page, fields) => {
  it('filters by origin in the URL, until the filters are cleared', async () => {
    const { answers } = rowsOf(noun, fields)
    const { asked, search } = await openPage(`/${noun}`, Page, `/${noun}?origin=sesam-1`, answers)
    const told = () =>
      asked
        .filter(({ what, query }) => what === `GET /v1/${noun}` && query.get('limit') === '100')
        .at(-1)
        ?.query.getAll('origin')
    await rowOf('own')
    expect(told()).toEqual(['sesam-1'])
    fireEvent.click(within(screen.getByRole('search')).getByRole('button', { name: /^Origin/ }))
    fireEvent.click(await screen.findByRole('menuitemcheckbox', { name: 'This cluster' }))
    await waitFor(() => expect(search()).toBe('?origin=sesam-1&origin=cluster'))
    await waitFor(() => expect(told()).toEqual(['sesam-1', 'cluster']))
    fireEvent.click(screen.getByRole('button', { name: 'Clear' }))
    await waitFor(() => expect(search()).toBe(''))
    await waitFor(() => expect(told()).toEqual([]))
  })

  it('shows the origin and the stale state of remote rows, which can’t be selected', async () => {
    await openPage(`/${noun}`, Page, `/${noun}`, rowsOf(noun, fields).answers)
    const theirs = within(await rowOf('v1.x.far'))
    expect(theirs.getByRole('link', { name: /^(on )?sesam-1$/ })).toHaveAttribute('href', '/servers/sesam-1')
    expect(theirs.getByText('stale')).toBeVisible()
    const ours = within(await rowOf('own'))
    expect(ours.queryByText('on sesam-1')).toBeNull()
    expect(ours.queryAllByRole('checkbox')).toHaveLength(noun === 'groups' ? 0 : 1)
    expect(theirs.queryAllByRole('checkbox')).toHaveLength(noun === 'tasks' ? 1 : 0)
  })
})

it('users are filtered by sync state', async () => {
  const { answers } = rowsOf('users', {
    accounts: [],
    full_name: '',
    email: '',
    groups: [],
    enabled: true,
    origins: ['cluster'],
    sync: 'drift',
  })
  const { asked, search } = await openPage('/users', UsersPage, '/users?sync=drift', answers)
  await rowOf('own')
  fireEvent.click(within(screen.getByRole('search')).getByRole('button', { name: /^Sync/ }))
  fireEvent.click(await screen.findByRole('menuitemcheckbox', { name: 'Password pending' }))
  await waitFor(() => expect(search()).toBe('?sync=drift&sync=waiting'))
  await waitFor(() =>
    expect(
      asked
        .filter(({ what }) => what === 'GET /v1/users')
        .at(-1)
        ?.query.getAll('sync'),
    ).toEqual(['waiting', 'drift']),
  )
})

const withPage = ['backups', 'clients']

describe.each(nouns.filter(([noun]) => !withPage.includes(noun)))(
  'drawer in the list of %s',
  (noun, one, Page, fields) => {
    it('opens remote objects by id, without actions that change them', async () => {
      const { search } = await openPage(`/${noun}`, Page, `/${noun}`, rowsOf(noun, fields).answers)
      fireEvent.click(await rowOf('v1.x.far'))
      await waitFor(() => expect(search()).toBe(`?${one}=v1.x.far`))
      const dialog = await drawer()
      expect(await within(dialog).findByText(/Read-only: change it on the SEP sesam server sesam-1\./)).toBeVisible()
      const allowed = ['', 'Copy v1.x.far', ...(noun === 'tasks' ? ['Run now', 'Edit', 'Disable', 'Remove…'] : [])]
      for (const button of within(dialog).queryAllByRole('button', { name: /Disable|Remove/ }))
        expect(button).toHaveAttribute('aria-disabled', 'true')
      expect(verbs(dialog).filter((verb) => !allowed.includes(verb))).toEqual([])
    })

    it('offers changes for objects of the cluster', async () => {
      await openPage(`/${noun}`, Page, `/${noun}?${one}=same`, rowsOf(noun, fields).answers)
      const dialog = await drawer()
      await waitFor(() => expect(verbs(dialog).some((verb) => /^(Edit|Set password)/.test(verb))).toBe(true))
    })
  },
)

describe('task of a standalone server', () => {
  it('can be run by its id, but not enabled or removed in bulk', async () => {
    const { answers } = rowsOf('tasks', nouns[1]![3])
    const { asked } = await openPage('/tasks', TasksPage, '/tasks', answers)
    fireEvent.click(within(await rowOf('v1.x.far')).getByRole('checkbox'))
    const bar = screen.getByRole('region', { name: 'Selected rows' })
    expect(verbs(bar)).toEqual(['Run now', 'Clear selection'])
    fireEvent.click(within(await rowOf('own')).getByRole('checkbox'))
    expect(verbs(bar)).toContain('Remove (1)')
    fireEvent.click(within(bar).getByRole('button', { name: 'Enable (1)' }))
    fireEvent.click(within(bar).getByRole('button', { name: 'Run now' }))
    const begun = () => asked.filter(({ what }) => what === 'POST /v1/backups').map(({ body }) => body)
    await waitFor(() => expect(begun()).toEqual(expect.arrayContaining([{ task: 'v1.x.far' }, { task: 'own' }])))
    expect(asked.some(({ what }) => what === 'PATCH /v1/tasks/v1.x.far')).toBe(false)
  })
})

describe('backup page', () => {
  const open = (backup: object) =>
    openPage('/backups/$id', BackupPage, '/backups/b', {
      'GET /v1/backups/b': { ...empty, ...run, id: 'b', task: 'far', client: 'c', ...backup },
    })
  const theirs = { origin: 'sesam-1', seen_at: at, snapshot: 'SF2026' }

  it('shows the saveset of a remote backup, without actions that the API would refuse', async () => {
    const { asked } = await open(theirs)
    expect(await screen.findByText('Saveset ID')).toBeVisible()
    expect(screen.getByText('SF2026')).toBeVisible()
    expect(verbs()).toEqual(['Copy SF2026', 'Copy b'])
    expect(asked.some(({ what }) => /\/(log|files)$/.test(what))).toBe(false)
  })

  it('offers to restore a backup of the cluster', async () => {
    await open({ origin: 'cluster', snapshot: 'k1' })
    await screen.findByRole('heading', { name: 'Verification' })
    expect(verbs()).toEqual(expect.arrayContaining(['Restore', 'Browse files', 'Delete…', 'Pin', 'Verify']))
  })
})

describe('object', () => {
  it('taken over from a server belongs to the cluster', () => {
    const taken: Origin & { name: string } = { id: `v1.user.${'a'.repeat(24)}`, name: 'ada', origin: 'sesam-1' }
    expect(isRemote(taken)).toBe(false)
    expect(refOf(taken)).toBe('ada')
    expect(ownedByCluster([taken, { ...taken, seen_at: at }])).toEqual([taken])
  })
})
