// @vitest-environment jsdom
import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { act, renderHook, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import { type Listing, useList } from '../src/api/list'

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
