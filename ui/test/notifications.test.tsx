// @vitest-environment jsdom
import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { outagesOf } from '../src/features/backups/FoundAnywhere'
import { addressesOf } from '../src/features/notifications/draft'
import { NotificationsPage } from '../src/features/notifications/NotificationsPage'
import { openPage } from './pages'

it('sent notifications are sorted by time, since they have no name', async () => {
  const { asked } = await openPage('/notifications', NotificationsPage, '/notifications?kind=sent', {})
  await screen.findByText('Nothing sent yet')
  expect(asked.find(({ what }) => what === 'GET /v1/notifications')!.query.get('sort')).toBe('-created_at')
})

it('leaves addresses with names to the server', () => {
  expect(addressesOf('a@x b@x')).toEqual(['a@x', 'b@x'])
  expect(addressesOf('Ada L <a@x>, b@x')).toEqual(['Ada L <a@x>, b@x'])
})

it('names a stopped storage once for all clients that it keeps from a search', () => {
  expect(outagesOf([{ unavailable: ['s2'] }, {}, { unavailable: ['s2'] }])).toEqual([
    "2 clients can't be searched, because s2 is not running.",
  ])
})
