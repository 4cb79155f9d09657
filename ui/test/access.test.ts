// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import { canOpen, startPage } from '../src/app/access'

const look = ['nodes:read', 'data:read', 'backups:read', 'cluster:read']

describe('the first page', () => {
  it.each([
    ['superusers', ['*'], '/'],
    ['auditors', [...look, 'events:read'], '/'],
    ['operators', [...look, 'backups:run', 'backups:restore'], '/'],
    ['restore users', [...look, 'backups:restore', 'self'], '/find'],
    ['a helpdesk without any other right', ['backups:read', 'backups:restore'], '/find'],
    ['users who only see backups', ['backups:read'], '/backups'],
    ['users without a group', ['self'], '/settings'],
  ])('of %s', (_, rights, page) => expect(startPage(rights)).toBe(page))
})

it('pages are open to those who can read their objects', () => {
  expect(
    ['/', '/nodes', '/find', '/restores', '/alerts', '/settings'].filter((page) =>
      canOpen(page, ['backups:read', 'backups:restore']),
    ),
  ).toEqual(['/find', '/restores', '/alerts', '/settings'])
})
