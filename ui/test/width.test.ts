import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

const maxColumns = 120

it('no line is too long, not even one that the formatter can’t break', () => {
  const files = ['src', 'test', 'e2e']
    .flatMap((dir) => readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((name) => `${dir}/${name}`))
    .filter((file) => /\.(tsx?|mjs)$/.test(file) && !file.endsWith('schema.d.ts'))

  const tooLong = files.flatMap((file) =>
    readFileSync(file, 'utf8')
      .split('\n')
      .flatMap((line, i) => (line.length > maxColumns ? `${file}:${i + 1}` : [])),
  )

  expect(tooLong).toEqual([])
})
