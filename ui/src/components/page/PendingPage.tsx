import type { UseQueryResult } from '@tanstack/react-query'
import { asProblem } from '../../api/problem'
import { useDelayed } from '../hooks'
import { ErrorPanel } from './ErrorPanel'
import { Missing } from './Missing'
import { Page } from './Page'

/** Stands for the page of an object that is still loading, or that could not be read. */
export function PendingPage({ noun, name, query }: { noun: string; name: string; query: UseQueryResult }) {
  const showLoading = useDelayed(query.isPending, 150)
  const problem = query.error ? asProblem(query.error) : undefined

  return (
    <Page title={noun} note={<code>{name}</code>}>
      {problem?.status === 404 && (
        <Missing title={`${noun} not found`}>It may have been deleted, or the link may be wrong.</Missing>
      )}
      {problem && problem.status !== 404 && <ErrorPanel problem={problem} onRetry={() => void query.refetch()} />}
      {showLoading && <div role="status" className="card card-pad skeleton-card" aria-label="Loading" />}
    </Page>
  )
}
