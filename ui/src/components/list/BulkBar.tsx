import type { ReactNode } from 'react'
import { lacksRight } from '../../api/session'
import { count } from '../../text/format'
import { IconX } from '../icons'

/** Actions for the selected rows, shown at the foot of a list. */
export function BulkBar({
  selected,
  onClear,
  children,
}: {
  selected: number
  onClear: () => void
  children: ReactNode
}) {
  if (selected === 0) return null
  return (
    <div className="bulk" role="region" aria-label="Selected rows">
      <span className="bulk-count">{count(selected)} selected</span>
      {children}
      <button type="button" aria-label="Clear selection" onClick={onClear}>
        <IconX size={16} />
      </button>
    </div>
  )
}

interface ActionProps {
  children: ReactNode
  onClick: () => void
  disabledReason?: string
  danger?: boolean
}

/** One action for all selected rows. */
export function BulkAction({ children, onClick, disabledReason, danger }: ActionProps) {
  if (lacksRight(disabledReason)) return null

  return (
    <button
      type="button"
      className={danger ? 'is-danger' : undefined}
      aria-disabled={disabledReason !== undefined}
      title={disabledReason}
      onClick={() => disabledReason === undefined && onClick()}
    >
      {children}
    </button>
  )
}
