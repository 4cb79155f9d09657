// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import type { Job } from '../src/api/types'
import {
  changesOf,
  changeText,
  describePaths,
  destinationText,
  kindText,
  nounOf,
  outcome,
} from '../src/components/runs/jobs'
import { searchedText } from '../src/features/backups/FindPage'
import { archiveUrl, contentUrl, folderOf } from '../src/features/backups/paths'
import { defaultOptions, isComplete, restoreBody } from '../src/features/backups/restoreOptions'

const job = (more: Partial<Job>) => ({ kind: 'restore', error: null, stats: { files: 3, bytes: 2000 }, ...more }) as Job

describe('restore options', () => {
  const toFolder = { ...defaultOptions, origin: false }

  it('are complete with a node and an absolute folder, or with the original location', () => {
    expect(isComplete(toFolder)).toBe(false)
    expect(isComplete({ ...toFolder, node: 'n', target: 'srv' })).toBe(false)
    expect(isComplete({ ...toFolder, node: 'n', target: '/srv' })).toBe(true)
    expect(isComplete(defaultOptions)).toBe(true)
  })

  it('support one path or several', () => {
    const options = { ...toFolder, node: 'n', target: '/srv' }
    expect(restoreBody(['/a'], options, false)).toEqual({ path: '/a', node: 'n', target: '/srv', overwrite: 'never' })
    expect(restoreBody(['/a', '/b'], options, true)).toEqual({
      paths: ['/a', '/b'],
      node: 'n',
      target: '/srv',
      overwrite: 'never',
      dry_run: true,
    })
  })

  it('carry excludes, and turn the room check off', () => {
    const options = { ...defaultOptions, exclude: '*.log\n\n/srv/nas\n', checkRoom: false }
    expect(restoreBody(['/'], options, false)).toMatchObject({ exclude: ['*.log', '/srv/nas'], check_room: false })
  })

  it('leave out the folder for the original location', () => {
    expect(restoreBody(['/'], { ...defaultOptions, target: '/srv' }, false)).toEqual({
      path: '/',
      origin: true,
      overwrite: 'never',
    })
  })
})

describe('job descriptions', () => {
  it('name the files and the destination of a restore', () => {
    expect([
      describePaths({ path: '/' }),
      describePaths({ path: '/a' }),
      describePaths({ paths: ['/a', '/b', '/c'] }),
    ]).toEqual(['all files', '/a', '/a and 2 more'])
    expect([destinationText({ origin: true }), destinationText({ target: '/srv' })]).toEqual([
      'original location',
      '/srv',
    ])
    expect(kindText({ kind: 'restore', dry_run: true })).toBe('Dry run of a restore')
    expect([nounOf('drill'), nounOf('scrub')]).toEqual(['drills', 'jobs'])
  })

  it('list the changes of a dry run, replaced files first', () => {
    const changes = [
      { kind: 'same', count: 5, paths: [] },
      { kind: 'new', count: 2, paths: ['a'] },
      { kind: 'replaced', count: 1, paths: ['b'] },
      { kind: 'skipped', count: 0, paths: [] },
    ]
    expect(changeText({ changes })).toBe('1 replaced, 2 new, 5 unchanged')
    expect(changesOf({ changes }).map((c) => c.kind)).toEqual(['replaced', 'new', 'same'])
    expect(changeText({})).toBe('nothing')
    expect(outcome(job({ dry_run: true, changes }))).toContain('1 replaced')
  })

  it('summarise the result of a job', () => {
    const report = { files: 19, mismatches: 0, bytes: 3e6 } as Job['report']
    expect(outcome(job({ kind: 'drill', report }))).toBe('19 files restored and identical, 2.86 MiB')
    expect(outcome(job({ kind: 'drill', report: { ...report!, mismatches: 1 } }))).toBe('1 of 20 files differs')
    expect(outcome(job({ error: 'no room' }))).toBe('no room')
    expect(outcome(job({}))).toBe('3 files, 1.95 KiB')
  })
})

describe('file of a backup', () => {
  it('has a parent folder and download addresses', () => {
    expect([folderOf('/a/b'), folderOf('/a')]).toEqual(['/a', '/'])
    expect(contentUrl('x', '/a b')).toBe('/v1/backups/x/files/content?path=%2Fa%20b')
    expect(archiveUrl('x', '/a&b', 'zip')).toBe('/v1/backups/x/files/archive?path=%2Fa%26b&format=zip')
  })

  it('shows how many backups a search covered', () => {
    expect(searchedText({ backups: 8, searched: 8, partial: false })).toBe('8 of 8 backups searched.')
    expect(searchedText({ backups: 8, searched: 3, partial: true })).toContain('There may be more')
  })
})
