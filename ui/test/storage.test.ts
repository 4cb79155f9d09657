// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import type { Client, Impact, Node, Verdict } from '../src/api/types'
import { accessText } from '../src/components/access/AccessList'
import { oldCopiesText } from '../src/components/nodes/OldCopies'
import { changeOf, draftOf, emptyDraft, inputOf } from '../src/features/clients/draft'
import { copiesText } from '../src/features/clients/hooks'
import { sortVerdicts } from '../src/features/clients/Responsible'
import { consequences, removalRisks } from '../src/features/nodes/impact'
import { copySizeText } from '../src/features/repositories/Copies'
import { daysUntilFull, forecastText, scrubbedAt } from '../src/features/repositories/health'

describe('repository', () => {
  it('has the oldest of the last scrubs of all copies', () => {
    expect(scrubbedAt([{ scrubbed_at: '2026-02' }, { scrubbed_at: '2026-01' }])).toBe('2026-01')
    expect(scrubbedAt([{ scrubbed_at: '2026-02' }, { scrubbed_at: null }])).toBeNull()
    expect(scrubbedAt([])).toBeNull()
  })

  it('is full when its first storage is full', () => {
    const node = (name: string, full_in_days?: number) => ({ name, capacity: { full_in_days } }) as Node
    const nodes = [node('a', 40), node('b', 6), node('c', 1), node('d')]
    expect(daysUntilFull({ storages: ['a', 'b'] }, nodes)).toBe(6)
    expect(daysUntilFull({ storages: ['d'] }, nodes)).toBeUndefined()
    expect([0, 90].map((days) => daysUntilFull({ storages: ['a'], quota_full_in_days: days }, nodes))).toEqual([0, 40])
    expect(forecastText(6)).toEqual({ text: 'full in 6 days', soon: true })
    expect(forecastText(300).soon).toBe(false)
    expect([forecastText(0).text, forecastText(undefined).text]).toEqual(['quota too small', 'no forecast'])
  })

  it('says when the space of an old copy comes back', () => {
    const old = { storage: 's', state: 'waiting', bytes: 3000, freed_at: null, reason: 's is not online' }
    expect(oldCopiesText(old)).toBe('2.93 KiB on s can’t be freed yet, because s is not online.')
    expect(oldCopiesText({ ...old, state: 'scheduled', freed_at: '2026-03-04T12:00:00Z' })).toContain(
      'will be freed by',
    )
  })

  it('describes the size of a copy', () => {
    expect(copySizeText({ blobs: 0, bytes: 0 })).toContain('not known')
    expect(copySizeText({ blobs: 2, bytes: 3000, extra: 1 })).toBe('2 blobs, 2.93 KiB, 1 blob no longer on the source')
  })
})

describe('client form', () => {
  const placement = {
    managers: { sites: ['fra1'], labels: {} },
    storages: { sites: [], labels: { rack: '7' } },
    spread: 'site',
  }
  const client = { name: 'web', address: 'h', labels: {}, copies: 2, parallel: 0, placement } as unknown as Client

  it('sends only changed fields', () => {
    const before = draftOf(client)
    expect(changeOf(before, before)).toEqual({})
    expect(changeOf(before, { ...before, copies: '3' })).toEqual({ copies: 3 })
    expect(inputOf(before).placement).toEqual(placement)
  })

  it('has a quota only for new repositories', () => {
    const draft = { ...emptyDraft, name: 'a', quota: '1.5' }
    expect(inputOf(draft)).toMatchObject({ quota: 1_610_612_736 })
    expect(inputOf({ ...draft, repository: 'r' })).not.toHaveProperty('quota')
    expect(inputOf({ ...draft, quota: '' })).not.toHaveProperty('quota')
  })
})

describe('nodes assigned to a client', () => {
  it('are incomplete with too few copies', () => {
    expect(copiesText({ complete: 1, copies: 2 })).toEqual({ text: '1 of 2 complete', short: true })
    expect(copiesText({ complete: 2, copies: 2 }).short).toBe(false)
    expect(copiesText(undefined).short).toBe(false)
  })

  it('are listed with the chosen ones first', () => {
    const verdict = (node: string, chosen: boolean, role = 'backup-manager') => ({ node, chosen, role }) as Verdict
    const sorted = sortVerdicts([verdict('a', false), verdict('s', true, 'backup-storage'), verdict('b', true)])
    expect(sorted.map((v) => v.node)).toEqual(['b', 'a', 's'])
  })
})

describe('node failure', () => {
  const none = {
    backups: [],
    clients: [],
    jobs: [],
    node: 'n',
    only_copies: [],
    servers: [],
    waiting: [],
    without_runner: [],
  } as Impact

  it('has no consequences if nothing depends on the node', () => {
    expect(consequences({ ...none, clients: ['a'] })).toEqual([])
  })

  it('names the tasks whose drills would wait', () => {
    expect(consequences({ ...none, drill_tasks: ['shop'] })).toMatchObject([{ severity: 'warn', names: ['shop'] }])
  })

  it('names the clients that are left with a copy fewer', () => {
    expect(consequences({ ...none, losing_copy: ['web-1'] })).toMatchObject([{ severity: 'warn', names: ['web-1'] }])
  })

  it('has one risk for each reason that needs force', () => {
    const node = { status: 'online' } as Node
    const only_copies = [{ repository: 'web-1', clients: ['web-1'] }]

    expect(removalRisks({ ...node, status: 'offline' }, none)).toEqual([])
    expect(removalRisks(node, { ...none, only_copies })).toEqual([
      'it is still running',
      'it has the only complete copy of web-1',
    ])
  })

  it('lists lost data first, and each client once', () => {
    const found = consequences({
      ...none,
      waiting: ['a'],
      backups: ['b1'],
      servers: ['sesam-1'],
      only_copies: [
        { repository: 'r', clients: ['a', 'b'] },
        { repository: 's', clients: ['b'] },
      ],
    })
    expect(found.map((c) => c.severity)).toEqual(['bad', 'bad', 'warn', 'info'])
    expect(found[0]).toMatchObject({ names: ['a', 'b'], text: expect.stringContaining('2 clients') })
  })
})

describe('access list', () => {
  it('is described in a sentence', () => {
    expect(accessText(null)).toContain('Not restricted')
    expect(accessText({ users: ['ada'], groups: ['Operators'] })).toBe(
      'Restricted to group Operators, ada, within the rights of their groups.',
    )
    expect(accessText({ users: [], groups: [] })).toContain('rank of 80')
  })
})
