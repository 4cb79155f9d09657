import { createContext, type ReactNode, useContext } from 'react'
import { lacksRight } from '../../api/rights'
import { count } from '../../text/format'
import { IconX } from '../icons'
import { type Purpose, usePurpose } from '../page/Action'
import type { Selection } from './useSelection'

const SelectedCount = createContext(0)

interface BarProps {
  selection: Pick<Selection<unknown>, 'rows' | 'hidden' | 'clear'>
  children: ReactNode
}

/** Actions for the selected rows, shown at the foot of a list. */
export function BulkBar({ selection: { rows, hidden, clear }, children }: BarProps) {
  if (rows.length === 0) return null

  return (
    <div className="bulk" role="region" aria-label="Selected rows">
      <span className="bulk-count">
        {count(rows.length)} selected{hidden > 0 && `, ${count(hidden)} of them not shown`}
      </span>
      <SelectedCount value={rows.length}>{children}</SelectedCount>
      <button type="button" aria-label="Clear selection" onClick={clear}>
        <IconX size={16} />
      </button>
    </div>
  )
}

interface ActionProps {
  children: ReactNode
  /** The selected rows that the action applies to, if not to all. Without any, it isn't offered. */
  only?: unknown[]
  disabledReason?: string
  danger?: boolean
}

/** One action for the selected rows. */
export function BulkAction({ children, only, disabledReason, danger, ...purpose }: ActionProps & Purpose) {
  const selected = useContext(SelectedCount)
  const { busy, click } = usePurpose(purpose, disabledReason)
  if (lacksRight(disabledReason) || only?.length === 0) return null

  return (
    <button
      type="button"
      className={danger ? 'is-danger' : undefined}
      aria-disabled={disabledReason !== undefined || busy}
      aria-busy={busy}
      title={disabledReason}
      onClick={click}
    >
      {children}
      {only && only.length < selected && ` (${count(only.length)})`}
    </button>
  )
}
