import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import { lacksRight } from '../../api/rights'

interface Props {
  title: string
  children?: ReactNode
  action?: string
  onAction?: () => void
  /** Why the action is not available. */
  disabledReason?: string
}

/** Placeholder for an empty list, with an explanation and an optional action. */
export function Empty({ title, children, action, onAction, disabledReason }: Props) {
  return (
    <div className="empty">
      <p className="empty-title">{title}</p>
      {children && <p className="empty-text">{children}</p>}
      {action && !lacksRight(disabledReason) && (
        <Button variant="default" onClick={onAction} disabled={disabledReason !== undefined} title={disabledReason}>
          {action}
        </Button>
      )}
    </div>
  )
}
