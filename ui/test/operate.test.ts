// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import type { Member } from '../src/api/types'
import { rolesAfter } from '../src/components/nodes/JoinForm'
import { repeatable } from '../src/components/runs/run'
import { keptText } from '../src/features/backups/Protection'
import { certificateBody } from '../src/features/certificates/draft'
import { certificateState } from '../src/features/certificates/state'
import { formatText, lagText, memberState, problemText, toleranceText } from '../src/features/cluster/texts'
import { allRights, exists, hasRight, rightsText, toggleRight } from '../src/features/groups/rights'
import { changeOf, draftOf } from '../src/features/settings/draft'
import { tokenState } from '../src/features/tokens/state'

const now = Date.parse('2026-11-27T12:00:00Z')
const at = (hours: number) => new Date(now + hours * 3_600_000).toISOString()

describe('rights', () => {
  it('are all rights for *, or the listed ones', () => {
    expect([
      hasRight(['*'], 'users', 'write'),
      hasRight(['users:read'], 'users', 'read'),
      hasRight(['users:read'], 'users', 'write'),
    ]).toEqual([true, true, false])
    expect([exists('backups', 'restore'), exists('users', 'run'), allRights.length]).toEqual([true, false, 19])
  })

  it('include read, and are removed with it', () => {
    expect(toggleRight([], 'backups', 'run', true)).toEqual(['backups:run', 'backups:read'])
    expect(toggleRight(['backups:run', 'backups:read', 'users:read'], 'backups', 'read', false)).toEqual(['users:read'])
    expect(toggleRight(['backups:run', 'backups:read'], 'backups', 'run', false)).toEqual(['backups:read'])
  })

  it('are summarised by area', () => {
    expect([rightsText(['*']), rightsText([]), rightsText(['users:write', 'users:read', 'events:read'])]).toEqual([
      'all',
      'none',
      'users write, events read',
    ])
  })
})

describe('settings', () => {
  const settings = {
    maintenance: {
      prune_every: '24h0m0s',
      verify_every: '168h0m0s',
      drill_every: '36h30m0s',
      scrub_every: '0s',
      verify_percent: 5,
      drill_files: 20,
    },
    approval: { required: false },
    audit: { keep: '9600h0m0s' },
    renewal: { percent: 10 },
    console: { urls: [], passkey_domain: '' },
  }

  it('send only changed fields', () => {
    const before = draftOf(settings)
    expect(changeOf(before, before)).toEqual({})
    expect(changeOf(before, { ...before, audit_keep: '30d' })).toEqual({ audit: { keep: '30d' } })
    expect(changeOf(before, { ...before, verify_every: '14d', verify_percent: '10', required: true })).toEqual({
      maintenance: { verify_every: '14d', verify_percent: 10 },
      approval: { required: true },
    })
  })
})

describe('managers', () => {
  const of = (leader: string, tolerance: number, voters: number) =>
    toleranceText({
      leader,
      failure_tolerance: tolerance,
      members: Array.from({ length: voters }, () => ({ voter: true }) as Member),
    }).tone

  it('show how many failures they tolerate', () => {
    expect([of('', 1, 3), of('a', 0, 1), of('a', 0, 3), of('a', 1, 3)]).toEqual(['red', 'amber', 'red', 'green'])
  })

  it('are named if their disk or state reduces the failure tolerance', () => {
    const members = [
      { voter: true, name: 'm1' },
      { voter: true, name: 'm2', full: 'the disk is full' },
      { voter: true, name: 'm3' },
    ] as Member[]
    expect(toleranceText({ leader: 'm1', failure_tolerance: 0, members }).text).toContain('m2 can’t accept changes')
    expect([
      problemText(members[0]!),
      problemText(members[1]!),
      problemText({ damaged: true })?.includes('join again'),
    ]).toEqual([undefined, 'the disk is full', true])
  })

  it('name the ones that must be upgraded for a newer format', () => {
    const words = (...understands: number[]) =>
      formatText({
        format_version: 1,
        members: understands.map((u, i) => ({ name: `manager-${i + 1}`, understands: u })),
      })
    expect(words(1, 1)).toBe('version 1, supported by all managers')
    expect(words(2, 1, 2)).toBe('version 1. To use version 2, upgrade manager-2.')
    expect(words(1, 2, 1)).toBe('version 1. To use version 2, upgrade manager-1 and manager-3.')
  })

  it('show how many log entries they are missing', () => {
    const to = (last_index: number, healthy = true) => lagText({ commit_index: 10 }, { last_index, healthy })
    expect([to(10), to(9), to(4), to(12), to(0, false)]).toEqual(['none', '1 entry', '6 entries', 'none', 'unknown'])
  })
})

describe('certificate', () => {
  const of = (left: number, rest: object = {}) =>
    certificateState(
      { not_before: at(left - 48), not_after: at(left), revoked_at: null, current: true, status: 'active', ...rest },
      now,
    )

  it('expires soon near the end of its lifetime, unless it was replaced', () => {
    expect([of(40), of(5), of(-1)]).toEqual(['valid', 'ends', 'ended'])
    expect([of(5, { current: false }), of(-1, { current: false }), of(40, { revoked_at: at(-1) })]).toEqual([
      'replaced',
      'replaced',
      'revoked',
    ])
  })

  it('shows the installation state for HTTPS', () => {
    expect(of(40, { status: 'installing', current: false })).toBe('installing')
    expect(of(40, { status: 'failed', current: false })).toBe('failed')
  })

  it('is issued for host names, or imported', () => {
    const draft = {
      nodes: ['manager-1'] as string[],
      port: 'rest',
      ca: '',
      from: 'issue',
      hosts: ' a.example.org, b.example.org ',
      certificate: 'C',
      key: 'K',
    } as const
    expect(certificateBody(draft)).toEqual({ node: 'manager-1', hosts: ['a.example.org', 'b.example.org'] })
    expect(certificateBody({ ...draft, hosts: '' })).toEqual({ node: 'manager-1' })
    expect(certificateBody({ ...draft, from: 'import' })).toEqual({ node: 'manager-1', certificate: 'C', key: 'K' })
  })
})

describe('token', () => {
  it('is valid until it is revoked, expired or used up', () => {
    const of = (token: object) => tokenState({ revoked: false, expires_at: null, ...token }, now)
    expect([
      of({}),
      of({ expires_at: at(1) }),
      of({ expires_at: at(-1) }),
      of({ revoked: true }),
      of({ uses: 1, used: 1 }),
      of({ uses: 2, used: 1 }),
    ]).toEqual(['good', 'good', 'expired', 'revoked', 'spent', 'good'])
  })

  it('has either the manager role or other roles', () => {
    expect(rolesAfter(['backup-manager'], 'cluster-manager', true)).toEqual(['cluster-manager'])
    expect(rolesAfter(['cluster-manager'], 'backup-storage', true)).toEqual(['backup-storage'])
    expect(rolesAfter(['a', 'b'], 'a', false)).toEqual(['b'])
  })
})

describe('backup', () => {
  it('is protected by a pin, or by a hold until it ends', () => {
    const hold = { until: at(1), reason: 'audit', by: 'user:ada' }
    expect(keptText({ pinned: false, until: null }, now)).toBe('')
    expect(keptText({ pinned: true, until: null }, now)).toContain('pinned')
    expect(keptText({ pinned: false, hold, until: null }, now)).toMatch(/on hold until .* by ada: audit/)
    expect(keptText({ pinned: false, hold: { ...hold, until: at(-1) }, until: null }, now)).toBe('')
  })

  it('can be repeated only if it ended incomplete', () => {
    expect(['failed', 'cancelled', 'warning', 'succeeded', 'running', 'interrupted'].map(repeatable)).toEqual([
      true,
      true,
      true,
      false,
      false,
      false,
    ])
  })
})

it('tells spares, managers that run and a lost majority apart', () => {
  expect(memberState({ healthy: true, spare: true }, false)).toBe('spare')
  expect(memberState({ healthy: false, running: true }, false)).toBe('unhealthy')
  expect(memberState({ healthy: false, spare: true }, false)).toBe('away')
  const members = [
    { voter: true, name: 'm1', healthy: true },
    { voter: true, name: 'm2', healthy: false },
    { voter: true, name: 'm3', full: 'no space' },
  ] as Member[]
  expect(toleranceText({ leader: 'm1', failure_tolerance: 0, members }).text).toContain('without m2 and m3')
})
