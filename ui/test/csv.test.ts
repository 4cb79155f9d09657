import { expect, it } from 'vitest'
import { csvOf } from '../src/text/csv'

it('writes a column for each field, and keeps typed text from running', () => {
  const rows = [
    { id: 'a', name: '=web', stats: { growth: -3 }, nodes: ['x', 'y'] },
    { id: 'b', name: 'say "hi"', nodes: null },
  ]
  expect(csvOf(rows)).toBe(`name,id,nodes,stats.growth\n'=web,a,"x, y",-3\n"say ""hi""",b,,\n`)
})
