import { Button } from '@mantine/core'
import { useInfiniteQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { Empty } from '../../components/page/Empty'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { dayLimit } from '../../text/days'
import { count, plural } from '../../text/format'
import { type FileQuery, Found, type RowActions } from './Found'

/** The search pauses after this many files, until the user wants more. */
const filesPerPause = 200

/** Returns one sentence for all clients that can't be searched because of the same storages. */
export function outagesOf(missed: { unavailable?: string[] }[]): string[] {
  const clients = new Map<string, number>()
  for (const { unavailable = [] } of missed) {
    if (unavailable.length === 0) continue

    const storages = `${unavailable.join(' and ')} ${unavailable.length === 1 ? 'is' : 'are'}`
    clients.set(storages, (clients.get(storages) ?? 0) + 1)
  }

  return [...clients].map(
    ([storages, n]) => `${plural(n, 'client')} can't be searched, because ${storages} not running.`,
  )
}

/** The files of all clients. The server searches a part of the clients at a time. */
export function FoundAnywhere({ name, from, to, onHistory, onRestore }: FileQuery & RowActions) {
  const found = useInfiniteQuery({
    queryKey: ['backups', 'find anywhere', name, from, to],
    queryFn: ({ pageParam, signal }) => {
      const query = {
        name,
        ...(from && { from: dayLimit(from, false)[0] }),
        ...(to && { to: dayLimit(to, true)[0] }),
        ...(pageParam && { next: pageParam }),
      }
      return unwrap(api.GET('/v1/files', { params: { query }, signal }))
    },
    initialPageParam: '',
    getNextPageParam: (part) => part.next || undefined,
    staleTime: 'static', // a search is too costly to repeat after each change
    gcTime: 30_000,
    retry: false,
  })
  const parts = found.data?.pages
  const rows = useMemo(
    () => (parts ?? []).flatMap((part) => part.items).sort((a, b) => b.started_at.localeCompare(a.started_at)),
    [parts],
  )
  const [pauseAt, setPauseAt] = useState(filesPerPause)
  const { hasNextPage, isFetching, isError, fetchNextPage } = found
  const searching = hasNextPage && !isError && rows.length < pauseAt
  useEffect(() => {
    if (searching && !isFetching) void fetchNextPage()
  }, [searching, isFetching, fetchNextPage])

  const last = parts?.at(-1)
  const allMissed = (parts ?? []).flatMap((part) => part.missed)
  const missed = allMissed.filter((one) => !one.unavailable?.length)
  const finished = last !== undefined && !hasNextPage
  return (
    <>
      {found.error && <ErrorPanel problem={asProblem(found.error)} onRetry={() => void found.refetch()} />}
      {finished && rows.length === 0 && allMissed.length > 0 && (
        <Empty title="The search is incomplete">“{name}” may be in the backups that were not searched.</Empty>
      )}
      {finished && rows.length === 0 && allMissed.length === 0 && (
        <Empty title={`No files match “${name}”`}>
          {last.clients === 0 ? 'There are no backups yet.' : 'The search covers the names of files and folders.'}
        </Empty>
      )}
      {rows.length > 0 && <Found rows={rows} onHistory={onHistory} onRestore={onRestore} />}
      <p className="files-foot" role="status">
        {last
          ? `${plural(rows.length, 'file')} found. ` +
            `${count(last.searched - allMissed.length)} of ${plural(last.clients, 'client')} searched` +
            (searching ? '…' : '.')
          : 'Searching…'}{' '}
        {hasNextPage && !searching && !isError && (
          <Button variant="default" onClick={() => setPauseAt(rows.length + filesPerPause)}>
            Search the other clients
          </Button>
        )}
      </p>
      {last?.on_servers !== undefined && (
        <p className="files-foot">
          Not searched: {plural(last.on_servers, 'client')} of SEP sesam servers, whose backups bcm can’t read.
        </p>
      )}
      {outagesOf(allMissed).map((text) => (
        <p key={text} className="files-foot">
          {text}
        </p>
      ))}
      {missed.length > 0 && (
        <details className="files-foot">
          <summary>{plural(missed.length, 'client')} could not be searched completely</summary>
          <ul>
            {missed.map((one) => (
              <li key={one.client}>
                <b>{one.client}</b>: {one.reason}
              </li>
            ))}
          </ul>
        </details>
      )}
    </>
  )
}
