// @vitest-environment jsdom
import { screen, within } from '@testing-library/react'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { merge } from '../src/api/patch'
import type { Backup, Division, Progress, Task } from '../src/api/types'
import { isWorthShowing } from '../src/components/runs/DivisionView'
import { readersOf, readersProblem } from '../src/components/runs/readers'
import { ReadersCard } from '../src/features/backups/ReadersCard'
import { defaultOptions, restoreBody } from '../src/features/backups/restoreOptions'
import { changeOf, draftOf } from '../src/features/tasks/draft'
import { openPage } from './pages'

afterEach(() => vi.restoreAllMocks())

describe('the field for readers', () => {
  it('takes a number, auto or nothing', () => {
    expect(['', ' 4 ', 'Auto', '64'].map(readersOf)).toEqual([1, 4, 'auto', 64])
    expect(['', ' 4 ', 'Auto', '64'].filter(readersProblem)).toEqual([])
  })

  it.each(['0', '65', '-1', '2.5', 'many'])('refuses %s', (text) => {
    expect(readersProblem(text)).toBe('Enter a number from 1 to 64, or auto')
  })

  it('reaches the request of a restore', () => {
    expect(restoreBody(['/'], { ...defaultOptions, origin: true, readers: '3' }, false).readers).toBe(3)
  })

  it('changes a task, and returns to one reader for a command', () => {
    const lists = { nodes: [], bandwidth: [], pre: [], post: [] }
    const times = { retry: { attempts: 0 }, max_runtime: '', max_age: '', retention: {} }
    const task = { name: 'nas', client: 'nas', source: { paths: ['/nas'] }, readers: 4, max_reads: 16 }
    const before = draftOf({ ...task, ...lists, ...times } as unknown as Task)

    expect(changeOf(before, before)).toEqual({})
    expect(changeOf(before, { ...before, readers: 'auto', max_reads: '' })).toEqual({ readers: 'auto', max_reads: 0 })
    expect(changeOf(before, { ...before, kind: 'command', command: 'dump' }).readers).toBe(1)
  })
})

const undivided: Division = {
  divided: false,
  reason: 'one reader was asked for',
  requested_readers: 1,
  node: 'backup-1',
  parts: 0,
  parts_done: 0,
  parts_running: 0,
  parts_failed: 0,
  parts_repeated: 0,
  readers: [],
  refused: [],
  repeated: [],
  further_reader: { text: 'Little.', recommended: false },
}

describe('the readers of a backup', () => {
  it('are shown only if several were asked for or are recommended', () => {
    expect(isWorthShowing(undivided)).toBe(false)
    expect(isWorthShowing({ ...undivided, requested_readers: 'auto' })).toBe(true)
    expect(isWorthShowing({ ...undivided, further_reader: { text: 'Much.', recommended: true } })).toBe(true)
  })

  it('have their figures, their current parts, and the reasons of refusals and repeats', async () => {
    const figures = { parts: 50, files: 1200, bytes: 2048, rate: 1024, busy_seconds: 2 }
    const division: Division = {
      ...undivided,
      divided: true,
      parts: 120,
      parts_done: 83,
      parts_running: 1,
      parts_repeated: 3,
      readers: [{ node: 'backup-1', ...figures, current_part: { number: 85, name: 'projects/2024', percent: 25 } }],
      refused: [{ node: 'backup-3', reason: 'other files' }],
      repeated: [{ number: 7, name: 'home', node: 'backup-2', reason: 'the reader was lost' }],
    }
    const Page = () => <ReadersCard backup={{ id: 'b1', status: 'running' } as Backup} />
    await openPage('/backups', Page, '/backups', { 'GET /v1/backups/b1/division': division })

    const table = await screen.findByRole('table', { name: 'Readers' })
    expect(table.textContent).toContain('backup-1501,2002.00 KiB1.00 KiB/sPart 85: projects/2024')
    expect(within(table).getByRole('progressbar').getAttribute('aria-valuenow')).toBe('25')
    screen.getByText('83 of 120 parts done, 1 running')
    expect(screen.getByRole('list', { name: 'Refused readers' }).textContent).toBe('backup-3: other files')
    expect(screen.getByRole('list', { name: 'Parts that were split or repeated' }).textContent).toBe(
      'Part 7, home (taken from backup-2): the reader was lostand 2 more',
    )
  })

  it('are counted anew with each event of progress', () => {
    const division = { parts: 120, parts_done: 84, readers: 6 }
    const change = { kind: 'progress', topic: 'backups', id: 'b1', progress: {} as Progress, division } as const

    expect(merge({ id: 'b1' } as Backup, change).division).toEqual(division)
  })
})
