// @vitest-environment jsdom
import { expect, it } from 'vitest'
import { originalPaths } from '../src/features/backups/originalPaths'

const entry = (path: string, original_path?: string, source_path = original_path) => ({
  path,
  original_path,
  source_path,
})

const roots = {
  folder: [entry('/a', '/srv/data/a', '/srv/data'), entry('/ab', '/srv/data/ab', '/srv/data')],
  several: [entry('/etc', '/etc'), entry('/data', '/srv/data'), entry('/rootfs', '/')],
  command: [entry('/db.sql')],
}

it.each([
  ['folder', ['/'], ['/srv/data']],
  ['folder', ['/ab/report.ods', '/a'], ['/srv/data/ab/report.ods', '/srv/data/a']],
  ['folder', ['/srv/data/a'], ['/srv/data/a']],
  ['several', ['/'], ['/etc', '/srv/data', '/']],
  ['several', ['/data/x', '/rootfs/opt'], ['/srv/data/x', '/opt']],
  ['command', ['/db.sql'], []],
] as const)('in a backup of %s, %j was %j', (root, paths, want) => {
  expect(originalPaths([...paths], roots[root])).toEqual(want)
})

it('converts paths beyond the first page of a large top folder', () => {
  expect(originalPaths(['/z/x', '/srv/data/z'], roots.folder, true)).toEqual(['/srv/data/z/x', '/srv/data/z'])
})
