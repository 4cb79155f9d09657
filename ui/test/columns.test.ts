import { expect, it } from 'vitest'
import { fitColumns } from '../src/components/list/fitColumns'

const columns = [
  { id: 'name', width: 'minmax(88px, 1.5fr)' },
  { id: 'state', width: '88px' },
  { id: 'node', width: '88px' },
  { id: 'size', width: '88px', sort: 'bytes' },
  { id: 'step', width: '88px', essential: true },
]

it.each([
  [512, false, '', 'name state node size step'],
  [511, false, '', 'name state node step'],
  [512, true, '', 'name state node step'],
  [511, false, '-bytes', 'name state size step'],
  [312, false, 'bytes', 'name state step'],
  [311, false, '', undefined],
])('a list of %s px (selectable: %s, sorted by “%s”) has the columns: %s', (width, selectable, sort, want) => {
  const shown = fitColumns(columns, { width, selectable, sort })

  expect(shown?.map(({ id }) => id).join(' ')).toBe(want)
})
