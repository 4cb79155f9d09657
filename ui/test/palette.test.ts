import { expect, it } from 'vitest'
import { commands } from '../src/app/commands'
import { matches, pages } from '../src/app/pages'

const wordsOf = (page: string) => pages.find(({ to }) => to === page)?.words

it.each([
  ['password', '/settings', 'Settings'],
  ['PERMISS', '/groups', 'Groups & rights'],
  ['restore', '/find', 'Find a file'],
  ['ups', '/backups', 'Backups'],
])('“%s” finds %s', (text, page, label) => expect(matches(text, label, wordsOf(page))).toBe(true))

it.each([
  ['create task', 'Create task'],
  ['new user', 'Create user'],
  ['add machine', 'Create client'],
])('“%s” finds the command “%s”', (text, label) => {
  const found = commands
    .filter((command) => matches(text, command.label, command.words))
    .map((command) => command.label)
  expect(found).toContain(label)
})

it('words in the middle of other words don’t match', () => {
  expect(matches('word', 'Settings', wordsOf('/settings'))).toBe(false)
  expect(matches('create nothing', 'Create task', 'new add')).toBe(false)
})
