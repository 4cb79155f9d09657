import { type ReactNode, useState } from 'react'

interface Props {
  title: string
  /** Says what the fields are set to while they are folded. */
  summary?: string
  openAtFirst?: boolean
  /** An error in one of the fields unfolds them. */
  hasError?: boolean
  children: ReactNode
}

/** The fields of a form that most people can leave as they are. */
export function Fold({ title, summary, openAtFirst = false, hasError = false, children }: Props) {
  const [open, setOpen] = useState(openAtFirst)

  return (
    <details className="form-more" open={open || hasError} onToggle={(e) => setOpen(e.currentTarget.open)}>
      <summary>
        {title}
        {summary && !open && <span>{summary}</span>}
      </summary>
      <div className="dialog">{children}</div>
    </details>
  )
}
