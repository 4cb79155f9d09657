import { describe, expect, it } from 'vitest'
import type { Change, StreamObject } from '../src/api/live'
import { merge, type Pages, patch } from '../src/api/patch'

interface Row extends StreamObject {
  name: string
  status: string
  index: number
  created_at: string
  updated_at: string
}

const row = (id: string, index = 1, status = 'online', age = 1): Row => ({
  id,
  name: id,
  status,
  index,
  created_at: 't0',
  updated_at: `t${age}`,
})
const pages = (...parts: Row[][]): Pages<Row> => ({
  pages: parts.map((items, i) => ({ items, total: 9, next: i < parts.length - 1 ? 'more' : undefined })),
  pageParams: parts.map(() => ({ limit: 100 })),
})
const changed = (object: Row): Change => ({ kind: 'changed', topic: 'nodes', id: object.id, object })
const removed = (id: string): Change => ({ kind: 'removed', topic: 'nodes', id })
const rules = { mayMoveRow: (a: Row, b: Row) => a.status !== b.status, matches: () => true, complete: true }

describe('patch', () => {
  it('updates a row in place', () => {
    const out = patch(pages([row('a'), row('b')], [row('c')]), [changed({ ...row('c', 2), name: 'new' })], rules)
    expect(out.pages.pages.map((p) => p.items.map((r) => r.name))).toEqual([['a', 'b'], ['new']])
    expect(out.moved).toEqual([])
  })

  it('returns the same pages if nothing changed', () => {
    const before = pages([row('a')])
    expect(patch(before, [changed(row('z'))], { ...rules, matches: () => false }).pages).toBe(before)
    expect(patch(before, [], rules).pages).toBe(before)
  })

  it('updates a row whose position changes, and counts it as moved', () => {
    const out = patch(pages([row('a'), row('b')]), [changed(row('b', 2, 'offline'))], rules)
    expect(out.moved).toEqual(['b'])
    expect(out.pages.pages[0]!.items[1]!.status).toBe('offline')
  })

  it('keeps a removed row in place and reports it as gone', () => {
    const out = patch(pages([row('a'), row('b')]), [removed('a')], rules)
    expect(out.gone).toEqual(['a'])
    expect(out.moved).toEqual(['a'])
    expect(out.pages.pages[0]!.items).toHaveLength(2)
  })

  it('counts new rows only if they match the filters', () => {
    const before = pages([row('a')])
    expect(patch(before, [changed(row('new'))], rules).moved).toEqual(['new'])
    expect(patch(before, [changed(row('new'))], { ...rules, matches: () => false }).moved).toEqual([])
  })

  it('ignores older rows that are not loaded yet', () => {
    const before = pages([row('a')])
    const some = { ...rules, complete: false }
    expect(patch(before, [changed(row('far', 5, 'online', 3))], some).moved).toEqual([])
    expect(patch(before, [changed(row('new', 5, 'online', 0))], some).moved).toEqual(['new'])
  })

  it('counts a row only once', () => {
    const batch = [changed(row('a', 2, 'offline')), changed(row('a', 3, 'online')), changed(row('a', 4, 'offline'))]
    expect(patch(pages([row('a')]), batch, rules).moved).toEqual(['a'])
  })

  it('ignores the removal of unknown rows', () => {
    expect(patch(pages([row('a')]), [removed('z')], rules)).toMatchObject({ moved: [], gone: [] })
  })
})

describe('merge', () => {
  it('ignores older versions of an object', () => {
    expect(merge(row('a', 5), changed(row('a', 4, 'offline'))).status).toBe('online')
    expect(merge(row('a', 5), changed(row('a', 5, 'offline'))).status).toBe('offline')
  })

  it('adds progress to a backup', () => {
    const progress = {
      phase: 'upload',
      files: 1,
      bytes: 2,
      total_files: 3,
      total_bytes: 4,
      rate: 5,
      eta: '6s',
    } as never
    expect(merge(row('a'), { kind: 'progress', topic: 'backups', id: 'a', progress })).toMatchObject({
      id: 'a',
      progress,
    })
  })

  it('keeps fields that are missing in the change', () => {
    const partial = { id: 'a', index: 2, status: 'offline' } as Row
    expect(merge(row('a'), changed(partial))).toMatchObject({ name: 'a', status: 'offline' })
  })
})
