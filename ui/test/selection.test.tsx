// @vitest-environment jsdom
import { act, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { type Change, live } from '../src/api/live'
import { NodesPage } from '../src/features/nodes/NodesPage'
import { UsersPage } from '../src/features/users/UsersPage'
import { openPage } from './pages'

afterEach(() => void vi.restoreAllMocks())

const common = { index: 1, created_at: '2026-01-01T00:00:00Z', updated_at: '2026-01-01T00:00:00Z', labels: {} }
const user = { ...common, origin: 'cluster', origins: [], accounts: [], servers: [], groups: [], enabled: true }
const node = { ...common, roles: ['backup-manager'], status: 'online', mode: 'active', site: '', running: 0 }
const stats = { nodes: { total: 2, by_role: {}, by_status: {} } }
const pages = { users: { Page: UsersPage, fields: user }, nodes: { Page: NodesPage, fields: node } }

/** Selects the rows ada and bob, and searches for ada. Returns a function that lists the changes sent since. */
async function selectAndHide(noun: keyof typeof pages, bob = {}) {
  const { Page, fields } = pages[noun]
  let items = [
    { ...fields, id: 'ada', name: 'ada' },
    { ...fields, id: 'bob', name: 'bob', ...bob },
  ]
  const { asked } = await openPage(`/${noun}`, Page, `/${noun}`, {
    [`GET /v1/${noun}`]: () => ({ items, total: items.length }),
    'GET /v1/stats': stats,
    'PATCH /v1/users/ada': items[0],
    'PATCH /v1/users/bob': items[1],
  })
  fireEvent.click(await screen.findByLabelText('Select ada'))
  fireEvent.click(screen.getByLabelText('Select bob'))

  items = items.slice(0, 1)
  fireEvent.change(screen.getByLabelText(/^Name.* or ID$/), { target: { value: 'ada' } })
  await waitFor(() => expect(screen.queryByLabelText('Select bob')).toBeNull())
  return () => asked.map(({ what }) => what).filter((what) => !what.startsWith('GET'))
}

const clickBulk = (action: string) => fireEvent.click(within(screen.getByLabelText('Selected rows')).getByText(action))

it('Disable includes a selected user whom the search hides', async () => {
  const changes = await selectAndHide('users')
  clickBulk('Disable')
  await expect.poll(changes).toEqual(['PATCH /v1/users/ada', 'PATCH /v1/users/bob'])
})

it('Disable includes a hidden user whom somebody else has enabled meanwhile', async () => {
  const listeners = new Set<(batch: Change[]) => void>()
  vi.spyOn(live, 'onChanges').mockImplementation((listener) => {
    listeners.add(listener)
    return () => void listeners.delete(listener)
  })
  const changes = await selectAndHide('users', { enabled: false })

  const object = { ...user, id: 'bob', name: 'bob', index: 2 }
  act(() => {
    for (const listener of listeners) listener([{ kind: 'changed', topic: 'users', id: 'bob', object }])
  })
  clickBulk('Disable')
  await expect.poll(changes).toEqual(['PATCH /v1/users/ada', 'PATCH /v1/users/bob'])
})

it.each([
  ['Remove', 'users', ['DELETE /v1/users/ada', 'DELETE /v1/users/bob']],
  ['Drain', 'nodes', ['POST /v1/nodes/ada/drain', 'POST /v1/nodes/bob/drain']],
] as const)('%s includes selected %s that the search hides', async (action, noun, want) => {
  const changes = await selectAndHide(noun)
  clickBulk(action)

  const dialog = within(await screen.findByRole('dialog'))
  expect(dialog.getByText(`${action} 2 ${noun}?`)).toBeVisible()
  fireEvent.change(dialog.getByRole('textbox'), { target: { value: `${action.toLowerCase()} 2` } })
  fireEvent.click(dialog.getByRole('button', { name: action }))
  await expect.poll(changes).toEqual(want)
})
