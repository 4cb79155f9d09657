// @vitest-environment jsdom
import { fireEvent, render, screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import type { Account, Conflict, User } from '../src/api/types'
import { Accounts, accountLook } from '../src/components/sesam/Accounts'
import { lookOf, syncStates } from '../src/components/status/states'
import { scopesFor } from '../src/features/users/Decisions'
import { peopleColumns } from '../src/features/users/PeoplePage'
import { serversBody, serversDraft } from '../src/features/users/servers'
import { UsersPage } from '../src/features/users/UsersPage'
import { openPage } from './pages'

const linked = { name: 'ada', state: 'linked', managed: true, enabled: true, groups: ['ADMIN'], differs: false }
const account = (server: string, more?: Partial<Account>): Account => ({ server, ...linked, ...more })
const user = (name: string, states: Record<string, string>) =>
  ({ name, accounts: Object.entries(states).map(([server, state]) => account(server, { name, state })) }) as User
const fifty = Array.from({ length: 50 }, (_, at) => `s${at}`)

it('only an account that is seen to be in sync is green', () => {
  expect(accountLook(account('s1')).tone).toBe('green')
  expect(accountLook(account('s1'), ['s1']).word).toBe('Password pending')

  const states = ['unlinked', 'local', 'missing', 'unknown', 'of a later version'].map((state) => ({ state }))
  for (const doubt of [...states, { differs: true }, { managed: false }, { unended: 'the server is offline' }])
    expect(accountLook(account('s1', doubt)).tone, JSON.stringify(doubt)).not.toBe('green')
  expect(lookOf(syncStates, 'partial').tone).toBe('amber')
})

it('servers have a column each if they fit, and otherwise share one with the differences first', () => {
  expect(peopleColumns(['a', 'b'], 1100).map(({ title }) => title)).toEqual(['Name', 'In the grid', 'a', 'b'])
  expect(peopleColumns(fifty, 1100)).toHaveLength(3)

  render(<Accounts name="ada" accounts={fifty.map((s) => account(s, { differs: s === 's49' }))} within="row" />)
  const lines = screen.getAllByRole('listitem').map((line) => [...line.children].map((part) => part.textContent).join())
  expect(lines).toEqual(['Differs,s49,ADMIN', 'Linked,49 servers,ADMIN'])
})

it('a decision about several people reverses no earlier one', () => {
  const decided = user('cy', { a: 'linked', b: 'local' })
  const users = [user('ada', { a: 'unlinked', b: 'local' }), user('bob', { a: 'linked', b: 'unlinked' }), decided]
  for (const verb of ['link', 'local'] as const) {
    expect(scopesFor(verb, users, [])).toEqual([
      { origins: ['*'], names: ['ada', 'bob'] },
      { origins: ['a'], names: ['ada'] },
      { origins: ['b'], names: ['bob'] },
    ])
  }

  expect(scopesFor('link', [decided], [])).toEqual([{ origins: ['b'], names: ['cy'] }])
})

it('a version can be used only where a conflict of a chosen user offers it', () => {
  const sides = [
    { origin: 'cluster', decisions: ['take'] },
    { origin: 'a', decisions: ['local'] },
  ]
  const conflicts = [
    ['user', 'ada'],
    ['user', 'bob'],
    ['group', 'ada'],
  ].map(([kind, name]) => ({ kind, name, sides }) as Conflict)
  expect(scopesFor('take', [user('ada', { a: 'linked' })], conflicts)).toEqual([
    { origins: ['cluster'], names: ['ada'] },
  ])
})

const all = { server: '*' }
const own = { server: 'a', groups: ['RESTORE'], enabled: false }

it.each([
  ['another server', [own], [own, { server: 'b' }], [{ server: 'a' }, { server: 'b' }]],
  ['no groups', [own], [{ ...own, groups: [] }], [{ server: 'a', groups: [] }]],
  ['an enabled account', [own], [{ ...own, enabled: true }], [{ server: 'a', enabled: true }]],
  ['the end of an exception', [all, own], [all], [all, { server: 'a', follow: true, enabled: true }]],
  ['no servers', [all, own], [], []],
])('the form sends only the change for %s', (_, before, after, want) => {
  expect(serversBody(serversDraft({ servers: before }), serversDraft({ servers: after }))).toEqual(want)
})

function openAda() {
  const times = { created_at: '2026-01-01T00:00:00Z', updated_at: '2026-01-01T00:00:00Z' }
  const accounts = [account('a'), account('b', { state: 'unlinked', unended: 'it is not linked' })]
  const ada = { id: 'ada', name: 'ada', enabled: true, groups: ['Operators'], servers: [own], accounts, ...times }
  return openPage('/users', UsersPage, '/users?user=ada', { 'GET /v1/users/ada': ada })
}

it.each(['Edit groups', 'Edit servers'])('%s sends nothing without a change', async (action) => {
  const { asked } = await openAda()
  fireEvent.click(await screen.findByText(action))
  fireEvent.click(screen.getByText('Save'))
  await waitFor(() => expect(screen.queryByText('Save')).toBeNull())
  expect(asked.filter(({ what }) => what.startsWith('PATCH'))).toEqual([])
})

it('the dialog to remove a user names the accounts that stay', async () => {
  await openAda()
  fireEvent.click(await screen.findByText('Remove…'))
  expect((await screen.findByText(/^ada on /)).textContent).toBe('ada on b: it is not linked')
})
