import { Button } from '@mantine/core'
import { asProblem, type Problem } from '../../api/problem'
import { lacksRight } from '../../api/rights'
import { IconError } from '../icons'
import { Empty } from './Empty'

/** An error message, with a retry button if onRetry is set. */
export function ErrorPanel({ problem, onRetry }: { problem: Problem; onRetry?: () => void }) {
  if (lacksRight(problem.message)) return <p className="cell-muted">{problem.message}</p>
  if (problem.awaitsApproval)
    return (
      <p className="drawer-note" role="status">
        {problem.message}
      </p>
    )

  return (
    <div className="error-panel" role="alert">
      <IconError size={18} aria-hidden="true" />
      <div>
        <p className="error-text">{problem.message}</p>
        {problem.requestId && <p className="error-id">Request ID: {problem.requestId}</p>}
      </div>
      {onRetry && (
        <Button variant="default" onClick={onRetry}>
          Try again
        </Button>
      )}
    </div>
  )
}

/** Says why an object can't be shown. Retrying does not help if it does not exist. */
export function ObjectError({ error, onRetry }: { error: Error; onRetry: () => void }) {
  const problem = asProblem(error)
  if (problem.status === 404)
    return <Empty title="Not found">It may have been removed or renamed, or the link may be wrong.</Empty>
  return <ErrorPanel problem={problem} onRetry={onRetry} />
}
