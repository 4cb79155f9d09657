import { describe, expect, it } from 'vitest'
import {
  choiceField,
  dayField,
  formatQuery,
  freeListField,
  listField,
  parseQuery,
  Search,
  sortField,
  textField,
} from '../src/components/page/search'
import { backupSearch } from '../src/features/backups/search'
import { nodeSearch } from '../src/features/nodes/search'

const search = new Search({
  q: textField(),
  status: listField(['online', 'offline']),
  site: freeListField(),
  sort: sortField(['name', 'status'], 'status'),
  from: dayField(),
  view: choiceField(['table', 'map'], 'table'),
})

describe('URL parameters', () => {
  it('are read', () => {
    expect(
      search.read(parseQuery('?q=a+b&status=online&status=offline&site=fra1&sort=-name&from=2026-11-23&view=map')),
    ).toEqual({
      q: 'a b',
      status: ['online', 'offline'],
      site: ['fra1'],
      sort: '-name',
      from: '2026-11-23',
      view: 'map',
    })
  })

  it('are the same after writing and reading', () => {
    const values = {
      q: 'ä&=?#%',
      status: ['offline' as const],
      site: ['a b', 'c,d'],
      sort: '-status',
      from: '',
      view: 'table' as const,
    }
    expect(search.read(parseQuery(formatQuery(search.write(values))))).toEqual(values)
  })

  it.each([
    ['nothing', ''],
    ['unknown names', '?colour=red&page=7'],
    ['unknown values', '?status=purple&sort=colour&view=tree'],
    ['nonsense', '?from=yesterday&status=&status=,&sort=--name'],
    ['a date that does not exist', '?from=2026-13-45'],
  ])('drop %s', (_, query) => {
    expect(search.clean(parseQuery(query))).toEqual({})
  })

  it('keep valid values next to invalid ones', () => {
    expect(search.clean(parseQuery('?status=purple&status=online&x=1&q=z'))).toEqual({ status: 'online', q: 'z' })
  })

  it('leave out defaults', () => {
    expect(formatQuery(search.write({ q: '', status: [], site: [], sort: 'status', from: '', view: 'table' }))).toBe('')
  })

  it('ignore repeated values', () => {
    expect(search.read(parseQuery('?site=a&site=a&status=online&status=online'))).toMatchObject({
      site: ['a'],
      status: ['online'],
    })
  })

  it('are written only for the given values', () => {
    expect(search.write({ status: ['online'] })).toEqual({ status: 'online' })
  })

  it('never throw for any URL', () => {
    for (const query of [
      '?%',
      '?%E0%A4%A',
      '?&&==',
      '?a',
      '?__proto__=1&constructor=2&status=__proto__',
      `?q=${'x'.repeat(10_000)}`,
    ]) {
      expect(() => nodeSearch.clean(parseQuery(query))).not.toThrow()
      expect(() => backupSearch.clean(parseQuery(query))).not.toThrow()
    }
  })
})

describe('default values of pages', () => {
  it('give an empty URL', () => {
    expect(nodeSearch.write(nodeSearch.read({}))).toEqual({})
    expect(backupSearch.write(backupSearch.read({}))).toEqual({})
  })
})
