// @vitest-environment jsdom
import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { act, renderHook, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { type Listing, useList } from '../src/api/list'
import { type Change, live } from '../src/api/live'

afterEach(() => vi.restoreAllMocks())

it('a refresh keeps all loaded rows, because they may be selected', async () => {
  const total = 204
  let index = 1
  const listing: Listing<{ id: string; index: number }, object> = {
    noun: 'users',
    matches: () => true,
    mayMoveRow: () => false,
    fetch: async ({ limit, next = '0' }) => {
      const all = Array.from({ length: total }, (_, at) => ({ id: String(at), index }))
      const end = Number(next) + limit
      return { items: all.slice(Number(next), end), total, next: end < total ? String(end) : undefined }
    },
  }
  const [client, params] = [new QueryClient(), {}]
  const { result } = renderHook(() => useList(listing, params), {
    wrapper: (props) => <QueryClientProvider client={client} {...props} />,
  })
  act(() => result.current.loadUpTo(total - 1))
  await waitFor(() => expect(result.current.rows).toHaveLength(total))

  index = 2
  act(() => result.current.loadUpTo(15))
  act(() => result.current.refresh())
  await waitFor(() => expect(result.current.rows[0]?.index).toBe(2))
  expect(result.current.rows).toHaveLength(total)
})

it.each([
  ['the first response', 0],
  ['a refresh', 1],
])('a change is not lost if it overtakes %s', async (_, refreshes) => {
  const running = { id: 'b1', index: 1, status: 'running' }
  const succeeded = { id: 'b1', index: 2, status: 'succeeded' }
  const listeners = new Set<(batch: Change[]) => void>()
  vi.spyOn(live, 'onChanges').mockImplementation((listener) => {
    listeners.add(listener)
    return () => void listeners.delete(listener)
  })

  const respond: (() => void)[] = []
  const listing: Listing<typeof running, object> = {
    noun: 'backups',
    matches: () => true,
    mayMoveRow: () => false,
    fetch: () => new Promise((resolve) => respond.push(() => resolve({ items: [running], total: 1 }))),
  }
  const [client, params] = [new QueryClient(), {}]
  const { result } = renderHook(() => useList(listing, params), {
    wrapper: (props) => <QueryClientProvider client={client} {...props} />,
  })
  for (let i = 0; i < refreshes; i++) {
    act(() => respond[i]!())
    await waitFor(() => expect(result.current.rows).toEqual([running]))
    act(() => result.current.refresh())
  }

  act(() =>
    listeners.forEach((listener) => listener([{ kind: 'changed', topic: 'backups', id: 'b1', object: succeeded }])),
  )
  act(() => respond[refreshes]!())
  await waitFor(() => expect(client.isFetching()).toBe(0))
  await waitFor(() => expect(result.current.rows).toEqual([succeeded]))
})
