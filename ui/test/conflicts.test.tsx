// @vitest-environment jsdom
import { fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { Conflicts } from '../src/features/sync/Conflicts'
import { openPage } from './pages'

afterEach(() => vi.restoreAllMocks())

const facts = { enabled: true, groups: [], rights: [], comment: '' }
const conflict = (name: string) => ({
  kind: 'user',
  name,
  fields: ['enabled'],
  index: 7,
  sides: [
    { origin: 'cluster', facts, changed_at: null, changed_by: null },
    { origin: 'sesam-1', facts: { ...facts, enabled: false }, changed_at: null, changed_by: null },
  ],
})

it('a double click resolves one conflict, not the next one in its place', async () => {
  let now = 10_000
  vi.spyOn(performance, 'now').mockImplementation(() => now)
  const open = { items: [conflict('ada'), conflict('bob')], total: 2 }
  const { asked } = await openPage('/sync', Conflicts, '/sync', {
    'GET /v1/sync/conflicts': open,
    'POST /v1/sync/conflicts/resolve': {},
  })
  const decided = () =>
    asked.filter(({ what }) => what.startsWith('POST')).map(({ body }) => (body as { name: string }).name)
  const take = () => screen.getAllByRole('button', { name: 'Use sesam-1 version' })[0]!
  await screen.findByRole('region', { name: 'user ada' })
  now += 1000
  open.total = open.items.splice(0, 1).length // resolved when the page loads the list again
  fireEvent.click(take())
  await waitFor(() => expect(screen.queryByRole('region', { name: 'user ada' })).toBeNull())
  now += 300
  fireEvent.click(take())
  expect(take()).toHaveAttribute('aria-disabled', 'false') // no request is running
  now += 300
  fireEvent.click(take())
  await waitFor(() => expect(decided()).toEqual(['ada', 'bob']))
})
