// @vitest-environment jsdom
import { notifications } from '@mantine/notifications'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { api, connection, unwrap } from '../src/api/client'
import { Problem } from '../src/api/problem'
import { sendEach } from '../src/components/change/sendEach'

/** Lets the manager give these statuses, where 0 is a lost response. Returns the request IDs that it gets. */
function answerWith(...statuses: number[]): (string | null)[] {
  const ids: (string | null)[] = []
  vi.stubGlobal('fetch', async (request: Request) => {
    ids.push(request.headers.get('Bcm-Request-Id'))
    const status = statuses.shift()
    if (!status) throw new TypeError('Failed to fetch')
    return Response.json({}, { status })
  })
  return ids
}

async function settled(request: Promise<unknown>): Promise<unknown> {
  const result = request.catch((thrown: unknown) => thrown)
  await vi.waitFor(async () =>
    expect(await Promise.race([result, vi.runAllTimersAsync().then(() => 'waits')])).not.toBe('waits'),
  )
  return result
}

const runBackup = (task: string) => settled(unwrap(api.POST('/v1/backups', { body: { task } })))

describe('a change', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'Date'] }))
  afterEach(() => {
    vi.useRealTimers()
    connection.rights = ['*']
  })

  it.each([
    ['a success', [201, 201], 2],
    ['a refusal', [422, 201], 2],
    ['an election', [503, 201], 1],
    ['no response at all', [0, 0, 0, 0, 201], 1],
    ['a lost response and a success', [0, 201, 201], 2],
    ['a proxy’s timeout and a success', [504, 201, 201], 2],
  ])('that is sent again after %s has a new ID only if it is a new change', async (name, statuses, changes) => {
    const ids = answerWith(...statuses)
    await runBackup(name)
    await runBackup(name)

    expect(ids).toHaveLength(statuses.length)
    expect(new Set(ids).size).toBe(changes)
  })

  it('is a new one long after its response was lost', async () => {
    const ids = answerWith(0, 0, 0, 0, 201)
    expect(await runBackup('late')).toMatchObject({ isUnanswered: true })

    vi.advanceTimersByTime(3_600_000)
    await runBackup('late')
    expect(new Set(ids).size).toBe(2)
  })

  it('is not sent without its right', async () => {
    const ids = answerWith(201)
    connection.rights = ['backups:read']

    expect(await runBackup('refused')).toMatchObject({ message: 'You need the right backups:run.' })
    expect(ids).toEqual([])
  })
})

it('a change of many objects tells the done, the waiting and the failed ones apart', async () => {
  const shown = vi.spyOn(notifications, 'show')
  const problems: Record<string, Problem> = {
    b: new Problem(202, { detail: 'It waits.' }),
    c: new Problem(409, { detail: 'It is pinned.' }),
    d: new Problem(409, { detail: 'It is pinned.' }),
  }
  const objects = [...'abcd'].map((id) => ({ id, name: id.toUpperCase() }))

  const failed = await sendEach(
    objects,
    (n) => `${n} deleted.`,
    async (id) => problems[id] && Promise.reject(problems[id]),
  )

  expect(failed).toEqual(['c', 'd'])
  expect(shown.mock.calls.map(([{ title, message }]) => [title, message])).toEqual([
    [undefined, '1 deleted.'],
    ['1 of 4 waits for approval', 'B: It waits.'],
    ['2 of 4 failed', 'C, D: It is pinned.'],
  ])
})
