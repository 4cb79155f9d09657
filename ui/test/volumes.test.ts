// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import type { Node } from '../src/api/types'
import { daysUntilFull, storagesText } from '../src/features/repositories/health'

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

  it('fills the storage of its newest volume', () => {
    expect(daysUntilFull(repository(volume('b')), storages)).toBe(40)
    expect(storagesText(repository(volume('b')))).toBe('a + b')
  })
})
