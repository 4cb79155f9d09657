// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import type { SesamServer, SyncStep } from '../src/api/types'
import { compareFields, diffText, groupSteps } from '../src/components/sesam/sync'
import { addressOf, bodyOf, formatFingerprint } from '../src/features/nodes/certificate'
import { portsOf, portsText } from '../src/features/nodes/entrances'
import { usageText } from '../src/features/nodes/objectColumns'
import { changedSettings, draftOf } from '../src/features/nodes/ServerSettings'
import { revisionText } from '../src/features/sync/columns'
import { summary } from '../src/features/sync/SyncPage'

const print = 'ff334eae1d554962b65cb5f1be55c609ecec2f31c5ab63cd367d5f6cb6bc985b'

describe('fingerprint', () => {
  it('is grouped by four digits', () => {
    expect(formatFingerprint('aabbccddee')).toBe('aabb ccdd ee')
    expect(formatFingerprint(print).replaceAll(' ', '')).toBe(print)
  })
})

describe('server form', () => {
  it('completes the address with https and the default port', () => {
    expect(['sesam:8443', ' https://sesam/ ', 'sesam', '[fd00::1]', ''].map(addressOf)).toEqual([
      'https://sesam:8443',
      'https://sesam:11401',
      'https://sesam:11401',
      'https://[fd00::1]:11401',
      '',
    ])
  })

  it('leaves out empty fields', () => {
    const draft = { name: ' s ', address: 'h:1', user: 'u', password: ' p ', via: '', site: ' ', passthrough: false }
    expect(bodyOf(draft)).toEqual({
      name: 's',
      roles: ['sesam-server'],
      address: 'https://h:1',
      user: 'u',
      password: ' p ',
    })
  })

  it('sends only changed fields', () => {
    const before = draftOf({
      drift_policy: 'repair',
      passthrough: false,
      sni: '',
      entrances: [{ listen: 18401 }],
      address: 'https://h:1',
      user: 'u',
      via: 'x',
    } as unknown as SesamServer)
    expect(changedSettings(before, before)).toEqual({})
    expect(changedSettings(before, { ...before, address: 'h:1', via: '', password: 'new' })).toEqual({
      via: '',
      password: 'new',
    })
    expect(changedSettings(before, { ...before, sni: ' Sesam-1 ', ports: '18401 11000:11000' })).toEqual({
      sni: 'sesam-1',
      entrances: [{ listen: 18401 }, { listen: 11000, to: 11000 }],
    })
    expect(changedSettings(before, { ...before, ports: '' })).toEqual({ entrances: [] })
  })
})

describe('ports of a server', () => {
  it('are parsed and formatted alike', () => {
    for (const text of ['', '18401', '18401, 11000:11000']) expect(portsText(portsOf(text)!)).toBe(text)
    for (const bad of ['x', '1:', ':1', '-1', '1:2:3', '1.5', '123456']) expect(portsOf(bad)).toBeUndefined()
  })
})

describe('sync diff', () => {
  const step = (todo: string, kind: string, name: string) =>
    ({ do: todo, kind, name, fields: [], found: null, wanted: null }) as unknown as SyncStep
  const diff = {
    steps: [step('disable', 'user', 'otto'), step('create', 'user', 'ada'), step('disable', 'group', 'x')],
  }

  it('is grouped by action', () => {
    expect(groupSteps(diff).map(({ action, steps }) => [action, steps.length])).toEqual([
      ['create', 1],
      ['disable', 2],
    ])
    expect(diffText(diff)).toBe('1 to create, 2 to disable')
    expect(diffText({ steps: [] })).toBe('no changes')
  })

  it('does not count a held step as a change', () => {
    expect(diffText({ steps: [{ ...step('create', 'user', 'bob'), held: 'unlinked' }, ...diff.steps] })).toBe(
      '1 to create, 2 to disable, 1 to decide',
    )
  })

  it('compares the server with the cluster, without empty fields', () => {
    const found = { enabled: true, groups: ['ADMIN'], comment: '', rights: [] }
    const wanted = { enabled: true, groups: ['OPERATOR', 'X'], comment: 'Ada', rights: [] }
    expect(compareFields({ kind: 'user', fields: ['groups'], found, wanted })).toEqual([
      { field: 'enabled', found: 'yes', wanted: 'yes', differs: false },
      { field: 'groups', found: 'ADMIN', wanted: 'OPERATOR\nX', differs: true },
      { field: 'comment', found: 'none', wanted: 'Ada', differs: true },
    ])
    expect(
      compareFields({ kind: 'acl', fields: [], found: { ...found, groups: [], rights: ['A allow'] }, wanted: null }),
    ).toEqual([{ field: 'rights', found: 'A allow', wanted: '–', differs: true }])
  })
})

describe('sync state', () => {
  it('is summarised with the most severe first', () => {
    expect(summary([])).toBe('no managed servers')
    expect(summary(['in-step', 'standalone', 'in-step', 'failing'].map((status) => ({ status })))).toBe(
      '3 managed servers: 1 failing, 2 in sync',
    )
  })

  it('has a revision only for managed servers', () => {
    expect(revisionText({ cluster_mode: 'standalone', wanted_revision: 0, reached_revision: 0 })).toBe('–')
    expect(revisionText({ cluster_mode: 'managed', wanted_revision: 44, reached_revision: 41 })).toBe('41 of 44')
    expect(revisionText({ cluster_mode: 'managed', wanted_revision: 44, reached_revision: 44 })).toBe('44')
  })
})

describe('datastore', () => {
  it('shows its used space if the server reports it', () => {
    expect([usageText({}), usageText({ used: 5, total: 0 }), usageText({ used: 5, total: 10 })]).toEqual([
      '',
      '',
      '5 B of 10 B, 50 %',
    ])
  })
})
