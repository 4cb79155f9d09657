// @vitest-environment jsdom
import { fireEvent, screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import { GroupsPage } from '../src/features/groups/GroupsPage'
import { drawer, openPage } from './pages'

const night = {
  id: 'g1',
  name: 'night',
  description: '',
  rights: ['backups:run'],
  rank: 10,
  members: 1,
  enabled: true,
  predefined: false,
  accounts: [],
  external: [],
  origin: 'cluster',
  origins: ['cluster'],
  updated_at: '2026-01-01T00:00:00Z',
}

it.each([
  { enabled: true, button: 'Disable…', next: 'Enable' },
  { enabled: false, button: 'Enable', next: 'Disable…' },
])('the button $button changes the status of a group', async ({ enabled, button, next }) => {
  let group = { ...night, enabled }
  const { asked } = await openPage('/groups', GroupsPage, '/groups?group=night', {
    'GET /v1/groups/night': () => group,
    'GET /v1/groups/g1': () => group,
    'PATCH /v1/groups/g1': () => {
      group = { ...night, enabled: !enabled }
      return group
    },
  })
  const details = within(await drawer())
  fireEvent.click(await details.findByRole('button', { name: button }))
  if (enabled) {
    await screen.findByText('You are a member, and may not be able to undo this.')
    fireEvent.change(screen.getByLabelText(/to confirm/), { target: { value: 'night' } })
    fireEvent.click(screen.getByRole('button', { name: 'Disable' }))
  }

  await details.findByRole('button', { name: next })
  expect(asked.find(({ what }) => what === 'PATCH /v1/groups/g1')?.body).toEqual({ enabled: !enabled })
})

it('the superusers cannot be disabled', async () => {
  const { asked } = await openPage('/groups', GroupsPage, '/groups?group=Superusers', {
    'GET /v1/groups/Superusers': { ...night, id: 'superusers', name: 'Superusers', predefined: true },
  })
  const button = await within(await drawer()).findByRole('button', { name: 'Disable…' })
  fireEvent.click(button)

  expect(button).toHaveAttribute('aria-disabled', 'true')
  expect(asked.filter(({ what }) => what.startsWith('PATCH'))).toEqual([])
})

it('the list asks only for disabled groups if the filter says so', async () => {
  const { asked } = await openPage('/groups', GroupsPage, '/groups?enabled=false', {})
  await screen.findByText('Groups & rights')

  await expect.poll(() => asked.find(({ what }) => what === 'GET /v1/groups')?.query.get('enabled')).toBe('false')
})
