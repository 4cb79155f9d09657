import { QueryClient, QueryObserver } from '@tanstack/react-query'
import { expect, it, vi } from 'vitest'
import { repeatLateRequests } from '../src/api/lateResponses'

it.each(['one', 'last', 'top'])('a response that a change has overtaken is requested again: %s', async (kind) => {
  const client = new QueryClient()
  const requests = repeatLateRequests(client)
  const respond: ((status: string) => void)[] = []
  const observer = new QueryObserver(client, {
    queryKey: ['backups', kind, 'b1'],
    queryFn: () => new Promise<string>((resolve) => respond.push(resolve)),
  })
  const unsubscribe = observer.subscribe(() => {})
  await vi.waitFor(() => expect(respond).toHaveLength(1))

  requests.onChanges([{ kind: 'changed', topic: 'backups', id: 'b1', object: { id: 'b1' } }])
  respond[0]?.('running')
  await vi.waitFor(() => expect(respond).toHaveLength(2), 20_000)
  respond[1]?.('succeeded')

  await vi.waitFor(() => expect(observer.getCurrentResult().data).toBe('succeeded'), 20_000)
  unsubscribe()
  requests.stop()
  client.clear()
})

it('a response that is slower than the changes is shown, and requested once more', async () => {
  const client = new QueryClient()
  const requests = repeatLateRequests(client)
  const respond: ((count: number) => void)[] = []
  const observer = new QueryObserver(client, {
    queryKey: ['stats'],
    queryFn: () => new Promise<number>((resolve) => respond.push(resolve)),
    initialData: 0,
    staleTime: Infinity,
  })
  const unsubscribe = observer.subscribe(() => {})

  for (let change = 0; change < 5; change++) requests.refetch(['stats'])
  expect(respond).toHaveLength(1)

  respond[0]?.(1)
  await vi.waitFor(() => expect(respond).toHaveLength(2), 20_000)
  expect(observer.getCurrentResult().data).toBe(1)
  unsubscribe()
  requests.stop()
  client.clear()
})
