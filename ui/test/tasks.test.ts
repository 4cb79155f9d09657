// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import type { Backup, Task } from '../src/api/types'
import {
  changeOf,
  draftOf,
  emptyDraft,
  fieldProblems,
  hasTimedLimits,
  inputOf,
  nameFor,
} from '../src/features/tasks/draft'
import { replacesLatest } from '../src/features/tasks/hooks'
import { keptText } from '../src/features/tasks/RetentionPreview'
import { plural, pluralOf } from '../src/text/format'
import { changedFields, labelLines, labelsOf, lines } from '../src/text/lines'
import { retentionDraft, retentionOf, retentionText } from '../src/text/retention'
import { sourceText } from '../src/text/source'

const task = {
  name: 'db',
  client: 'web',
  source: { paths: ['/srv', '/etc'], exclude: ['*.tmp'] },
  schedule: 'nightly',
  retention: { daily: 7 },
  nodes: [],
  priority: 5,
  retry: { attempts: 3, pause: '5m0s' },
  max_runtime: '6h0m0s',
  max_age: '',
  bandwidth: [{ rate: 2_621_440 }],
  pre: ['/bin/sh', '-c', 'sync'],
  post: [],
} as unknown as Task

describe('task form', () => {
  it('sends no changes if nothing was edited', () => {
    expect(changeOf(draftOf(task), draftOf(task))).toEqual({})
    expect(inputOf(draftOf(task))).toMatchObject({
      source: task.source,
      bandwidth: task.bandwidth,
      retry: { attempts: 3, pause: '5m' },
      pre: task.pre,
    })
  })

  it('sends only changed fields, and never the client', () => {
    const before = draftOf(task)
    expect(changeOf(before, { ...before, client: 'other', schedule: '', max_runtime: '' })).toEqual({
      schedule: '',
      max_runtime: '',
    })
    expect(changeOf(before, { ...before, exclude: '' })).toEqual({ source: { paths: ['/srv', '/etc'], exclude: [] } })
  })

  it('accepts a command instead of paths', () => {
    const draft = {
      ...emptyDraft,
      name: ' dump ',
      client: 'web',
      kind: 'command' as const,
      command: 'pg_dump\n  db \n\n',
      file: 'db.sql',
    }
    expect(inputOf(draft)).toMatchObject({ name: 'dump', source: { command: ['pg_dump', 'db'], name: 'db.sql' } })
    expect(inputOf({ ...draft, shell: true, command: 'set -e\npg_dump db | gzip\n' }).source).toEqual({
      command: ['set -e\npg_dump db | gzip'],
      shell: true,
      name: 'db.sql',
    })
  })

  it('reports missing fields and relative paths', () => {
    expect(fieldProblems(emptyDraft)).toEqual({ client: expect.any(String), paths: expect.any(String) })
    expect(fieldProblems({ ...draftOf(task), paths: '/srv\nhome' })).toEqual({ paths: expect.stringContaining('home') })
    expect(fieldProblems({ ...draftOf(task), kind: 'command' })).toEqual({ command: expect.any(String) })
    expect(fieldProblems(draftOf(task))).toEqual({})
  })

  it('names new tasks after the client and the source', () => {
    const draft = { ...emptyDraft, client: 'web-1', paths: '/srv/data/\n/etc' }
    expect(nameFor(draft, [])).toBe('web-1-data')
    expect(nameFor(draft, ['web-1-data', 'web-1-data-2'])).toBe('web-1-data-3')
    expect(nameFor({ ...draft, paths: '/' }, [])).toBe('web-1')
    expect(nameFor({ ...draft, paths: '/srv/100 % #1?' }, [])).toBe('web-1-100  1')
    expect(nameFor({ ...draft, kind: 'command', command: '/usr/bin/pg_dump\nshop' }, [])).toBe('web-1-pg_dump')
    expect(nameFor({ ...draft, kind: 'command', file: 'db.sql' }, [])).toBe('web-1-db.sql')
  })

  it('detects bandwidth limits by time of day', () => {
    expect(hasTimedLimits(task)).toBe(false)
    expect(hasTimedLimits({ ...task, bandwidth: [{ rate: 1, from: '08:00', to: '18:00' }] })).toBe(true)
  })

  it('describes the source in one line', () => {
    expect(sourceText(task.source)).toBe('/srv, /etc')
    expect(sourceText({ command: ['pg_dump', 'db'] })).toBe('output of pg_dump db')
  })
})

describe('retention', () => {
  it('is described by its rules, or keeps all backups without any', () => {
    expect(retentionText({ daily: 7, last: 2 })).toBe('2 latest, 7 daily')
    expect(retentionText({})).toBe('all backups')
    expect(retentionText(undefined)).toBe('all backups')
  })

  it('ignores invalid numbers', () => {
    expect(retentionOf({ ...retentionDraft({ weekly: 4 }), daily: 'x', hourly: '0', yearly: '1.5' })).toEqual({
      weekly: 4,
    })
  })

  it('summarises which backups are kept and deleted', () => {
    const items = [
      { backup: 'a', keep: true, bytes: 5, reasons: [], started_at: '' },
      { backup: 'b', keep: false, bytes: 40e9, reasons: [], started_at: '' },
    ]
    expect(keptText({ kept: 1, gone: 1, items })).toBe('1 backup is kept, 1 backup (37.3 GiB) is deleted.')
    expect(keptText({ kept: 2, gone: 0, items: items.slice(0, 1) })).toBe('2 backups are kept, none is deleted now.')
    const young = { ...items[0]!, later: true }
    expect(keptText({ kept: 2, gone: 0, items: [items[0]!, young] })).toBe(
      '1 backup is kept, 1 backup is deleted later.',
    )
    expect(keptText({ kept: 0, gone: 0, items: [] })).toBe('No backups yet.')
  })
})

describe('latest backup of a task', () => {
  const backup = (id: string, created_at: string) => ({ id, created_at }) as Backup
  it('is replaced by newer backups and by its own updates', () => {
    expect(replacesLatest(null, backup('a', '1'))).toBe(true)
    expect(replacesLatest(backup('a', '1'), backup('a', '1'))).toBe(true)
    expect(replacesLatest(backup('b', '2'), backup('a', '1'))).toBe(false)
  })
})

describe('text fields', () => {
  it('are parsed line by line', () => {
    expect(lines(' a \n\nb')).toEqual(['a', 'b'])
    expect(labelsOf('rack = 7\nfast=')).toEqual({ rack: '7', fast: '' })
    expect(labelLines({ rack: '7', fast: '' })).toBe('rack=7\nfast=')
  })

  it('are compared field by field', () => {
    expect(changedFields({ a: 1, b: [1] }, { a: 1, b: [2] })).toEqual({ b: [2] })
    expect(changedFields<{ a?: number; b?: number }>({ a: 1 }, { b: 2 })).toEqual({ a: undefined, b: 2 })
  })
})

describe('plural', () => {
  it('follows English spelling', () => {
    expect([pluralOf('repository'), pluralOf('day'), plural(1, 'repository'), plural(2, 'task')]).toEqual([
      'repositories',
      'days',
      '1 repository',
      '2 tasks',
    ])
  })
})

describe('a task that backs up a snapshot', () => {
  const draft = { ...emptyDraft, client: 'c', paths: '/srv/.bcm\n/etc', as: '/srv\n/etc', exclude_snapshots: true }

  it('sends and shows the original paths', () => {
    const { source } = inputOf(draft)

    expect(source).toMatchObject({ as: ['/srv', '/etc'], exclude_snapshots: true })
    expect(sourceText(source)).toBe('/srv/.bcm as /srv, /etc')
  })

  it.each(['/srv', 'srv\n/etc'])('refuses the original paths %j', (as) => {
    expect(fieldProblems({ ...draft, as })).toHaveProperty('as')
  })
})
