// @vitest-environment jsdom
import { fireEvent, screen, within } from '@testing-library/react'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import type { List } from '../src/api/list'
import type { Column } from '../src/components/list/column'
import { DataGrid } from '../src/components/list/DataGrid'
import { targetRow } from '../src/components/list/gridKeys'
import { show } from './render'

interface Row {
  id: string
  name: string
}

const rows = (n: number): Row[] => Array.from({ length: n }, (_, i) => ({ id: `id${i}`, name: `node ${i}` }))
const columns: Column<Row>[] = [
  { id: 'name', title: 'Name', width: '1fr', sort: 'name', cell: (row) => row.name },
  { id: 'twice', title: 'Twice', width: '1fr', cell: (row) => row.name + row.name },
]

const told = {
  sort: vi.fn(),
  select: vi.fn(),
  open: vi.fn(),
  reach: vi.fn(),
  hold: vi.fn(),
  refresh: vi.fn(),
  clear: vi.fn(),
}
beforeEach(() => Object.values(told).forEach((spy) => spy.mockReset()))

const list = (over: Partial<List<Row>> = {}): List<Row> => ({
  rows: rows(30),
  total: 30,
  loading: false,
  stale: false,
  problem: undefined,
  loadUpTo: told.reach,
  postponeRefresh: told.hold,
  moved: 0,
  gone: new Set(),
  refresh: told.refresh,
  ...over,
})

function grid(over: Partial<List<Row>> = {}, props: Partial<Parameters<typeof DataGrid<Row>>[0]> = {}) {
  return (
    <DataGrid
      noun="node"
      list={list(over)}
      columns={columns}
      card={(row) => row.name}
      nameOf={(row) => row.name}
      sort="name"
      onSort={told.sort}
      selection={{ ids: new Set(), select: told.select }}
      onOpen={told.open}
      filtered={false}
      onClear={told.clear}
      empty={<p>None yet</p>}
      {...props}
    />
  )
}

const table = () => screen.getByRole('grid', { name: 'nodes' })
const active = () => document.getElementById(table().getAttribute('aria-activedescendant') ?? '')
const press = (...keys: string[]) => keys.forEach((key) => fireEvent.keyDown(table(), { key }))

describe('DataGrid', () => {
  it('renders only visible rows and shows the total', () => {
    show(grid({ rows: rows(100), total: 8999 }))
    expect(table()).toHaveAttribute('aria-rowcount', '9000')
    expect(screen.getAllByRole('row').length).toBeLessThan(40)
    expect(screen.getByRole('status')).toHaveTextContent(/of 8,999 nodes/)
  })

  it('keeps the height of all rows while loading', () => {
    const { again } = show(grid({ rows: rows(100), total: 8999 }))
    const body = () => table().querySelector<HTMLElement>('.grid-body')!.style.height
    expect(body()).toBe(`${8999 * 42}px`)
    again(grid({ rows: rows(100), total: 8999, stale: true }))
    expect(body()).toBe(`${8999 * 42}px`)
  })

  it('requests the visible rows', () => {
    show(grid({ rows: [], total: 8999 }))
    expect(told.reach).toHaveBeenCalled()
    expect(told.reach.mock.calls.at(-1)![0]).toBeGreaterThan(10)
    expect(screen.getAllByLabelText('Loading').length).toBeGreaterThan(10)
  })

  it('is one tab stop', () => {
    show(grid())
    const stops = [table(), ...table().querySelectorAll<HTMLElement>('button, input, a')].filter((e) => e.tabIndex >= 0)
    expect(stops).toEqual([table()])
  })

  it('moves the cursor by key, and opens and selects rows', () => {
    show(grid())
    press('ArrowDown', 'ArrowDown', 'j', 'k')
    expect(active()).toHaveTextContent('node 1')
    press('Enter')
    expect(told.open).toHaveBeenCalledWith({ id: 'id1', name: 'node 1' })
    press(' ')
    expect(told.select).toHaveBeenCalledWith(new Set(['id1']))
  })

  it('has no active row if a filter has removed it', () => {
    const { again } = show(grid())
    press('ArrowDown', 'ArrowDown', 'ArrowDown')
    expect(active()).toHaveTextContent('node 2')
    again(grid({ rows: rows(1), total: 1 }))
    expect(table()).not.toHaveAttribute('aria-activedescendant')
  })

  it('sorts by key', () => {
    show(grid())
    press('ArrowDown', 'ArrowUp')
    expect(active()).toHaveTextContent('Name')
    press('Enter')
    expect(told.sort).toHaveBeenLastCalledWith('-name')
    press('ArrowRight', 'Enter') // a column that can't be sorted
    expect(told.sort).toHaveBeenCalledTimes(1)
    press('ArrowDown', 'ArrowDown')
    expect(active()).toHaveTextContent('node 1')
  })

  it('reverses the order on a second click', () => {
    show(grid({}, { sort: '-name' }))
    expect(screen.getByRole('columnheader', { name: 'Name' })).toHaveAttribute('aria-sort', 'descending')
    fireEvent.click(screen.getByRole('button', { name: 'Name' }))
    expect(told.sort).toHaveBeenCalledWith('name')
  })

  it('opens a row by a click, but not by its checkbox', () => {
    show(grid())
    fireEvent.click(screen.getByRole('checkbox', { name: 'Select node 3' }))
    expect(told.select).toHaveBeenCalledWith(new Set(['id3']))
    expect(told.open).not.toHaveBeenCalled()
    fireEvent.click(screen.getByText('node 3'))
    expect(told.open).toHaveBeenCalledTimes(1)
  })

  it('keeps the selection when rows change', () => {
    const selection = { ids: new Set(['id2']), select: told.select }
    const { again } = show(grid({}, { selection }))
    const chosen = () =>
      within(table())
        .getAllByRole('row', { selected: true })
        .map((row) => row.dataset.id)
    expect(chosen()).toEqual(['id2'])
    again(grid({ rows: [{ id: 'new', name: 'first' }, ...rows(29)] }, { selection }))
    expect(chosen()).toEqual(['id2'])
  })

  it('postpones refreshes while it has the pointer or the focus', () => {
    show(grid())
    fireEvent.pointerEnter(table())
    expect(told.hold).toHaveBeenLastCalledWith(true)
    fireEvent.pointerLeave(table())
    expect(told.hold).toHaveBeenLastCalledWith(false)
    table().focus()
    fireEvent.pointerLeave(table())
    expect(told.hold).toHaveBeenLastCalledWith(true)
    table().blur()
    expect(told.hold).toHaveBeenLastCalledWith(false)
  })

  it('offers a refresh after changes', () => {
    show(grid({ moved: 12 }))
    fireEvent.click(screen.getByRole('button', { name: 'Show 12 changes' }))
    expect(told.refresh).toHaveBeenCalled()
  })

  it('distinguishes an empty list from one without matches', () => {
    const { again } = show(grid({ rows: [], total: 0 }))
    expect(screen.getByText('None yet')).toBeInTheDocument()
    again(grid({ rows: [], total: 0 }, { filtered: true }))
    expect(screen.queryByText('None yet')).toBeNull()
    fireEvent.click(screen.getByRole('button', { name: 'Clear filters' }))
    expect(told.clear).toHaveBeenCalled()
  })
})

describe('target', () => {
  it.each([
    ['ArrowDown', -1, 0],
    ['ArrowDown', 9, 9],
    ['ArrowUp', 0, 0],
    ['PageDown', 2, 7],
    ['PageUp', 2, 0],
    ['Home', 5, 0],
    ['End', 0, 9],
    ['q', 3, undefined],
  ])('%s from %s goes to %s', (key, from, to) => expect(targetRow(key, from, 10, 5)).toBe(to))
})
