import { Button } from '@mantine/core'
import { useInfiniteQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { count, plural } from '../../text/format'
import { ErrorPanel } from '../page/ErrorPanel'

interface Props {
  noun: 'backups' | 'jobs'
  id: string
  /** Total number of warnings. */
  warnings: number
}

function page(noun: Props['noun'], id: string, next: string) {
  const query = { limit: 1000, ...(next && { next }) }
  return noun === 'backups'
    ? unwrap(api.GET('/v1/backups/{backup}/warnings', { params: { path: { backup: id }, query } }))
    : unwrap(api.GET('/v1/jobs/{job}/warnings', { params: { path: { job: id }, query } }))
}

/** Loads and shows all warnings of a run on request. */
export function AllWarnings({ noun, id, warnings }: Props) {
  const [open, setOpen] = useState(false)
  const list = useInfiniteQuery({
    queryKey: [...keys.one(noun, id), 'warnings'],
    queryFn: ({ pageParam }) => page(noun, id, pageParam),
    initialPageParam: '',
    getNextPageParam: (last) => last.next || undefined,
    enabled: open,
    retry: false,
  })
  if (!open) {
    return (
      <Button variant="default" className="all-warnings" onClick={() => setOpen(true)}>
        {warnings === 1 ? 'Show warning' : `Show all ${count(warnings)} warnings`}
      </Button>
    )
  }
  const last = list.data?.pages.at(-1)
  return (
    <section className="job" aria-label="All warnings">
      {list.error && <ErrorPanel problem={asProblem(list.error)} onRetry={() => void list.refetch()} />}
      {last && (
        <ol className="warnings" tabIndex={0} aria-label="Warnings">
          {list
            .data!.pages.flatMap((p) => p.items)
            .map((w, i) => (
              <li key={i}>
                {w.path && <b>{w.path}: </b>}
                {w.reason}
              </li>
            ))}
        </ol>
      )}
      {list.hasNextPage && (
        <Button
          variant="default"
          className="all-warnings"
          loading={list.isFetchingNextPage}
          onClick={() => void list.fetchNextPage()}
        >
          Show more
        </Button>
      )}
      {last && !list.hasNextPage && last.more > 0 && (
        <p className="cell-muted">
          {plural(last.more, 'more warning')} in the log of node {last.node}
        </p>
      )}
    </section>
  )
}
