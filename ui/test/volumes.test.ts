// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import type { Node } from '../src/api/types'
import { daysUntilFull, isUnreadable, repositoryStateOf, storagesText } from '../src/features/repositories/health'

describe('a repository with volumes', () => {
  const volume = (storage: string, state = 'written') => ({ storages: [storage], copies: [{ storage, state }] })
  const repository = (second: ReturnType<typeof volume>) => ({
    filled: true,
    ...volume('a'),
    volumes: [volume('a'), second],
  })
  const storages = [
    { name: 'a', status: 'online', capacity: { full_in_days: 2 } },
    { name: 'b', status: 'online', capacity: { full_in_days: 40 } },
    { name: 'c', status: 'offline' },
  ] as Node[]

  it('has the state of its worst volume', () => {
    const states = [volume('b'), volume('b', 'damaged'), volume('c')].map((second) =>
      repositoryStateOf(repository(second), storages),
    )
    expect(states).toEqual(['whole', 'damaged', 'offline'])
  })

  it('fills the storage of its newest volume', () => {
    expect(daysUntilFull(repository(volume('b')), storages)).toBe(40)
    expect(storagesText(repository(volume('b')))).toBe('a + b')
  })
})

it.each([
  ['backup_unreadable', 'r1', true],
  ['backup_unreadable', 'r2', false],
  ['quota_full', 'r1', false],
])('the alert %s about %s makes r1 unreadable: %s', (kind, id, want) => {
  expect(isUnreadable('r1', [{ kind, object: { kind: 'repositories', id, name: id } }])).toBe(want)
})
