import { type ReactNode, useEffect } from 'react'

interface Props {
  title: string
  /** A short description below the title. */
  note?: ReactNode
  /** Buttons at the right of the title. */
  actions?: ReactNode
  children: ReactNode
  /** Makes the page fill the window, so that only its list scrolls. */
  fullHeight?: boolean
}

/** The common layout of all pages. */
export function Page({ title, note, actions, children, fullHeight }: Props) {
  useEffect(() => {
    document.title = `${title} · Backup Cluster Manager`
  }, [title])
  return (
    <div className={fullHeight ? 'page page-fills' : 'page'}>
      <header className="page-head">
        <div>
          <h1>{title}</h1>
          <p className="page-note">{note}</p>
        </div>
        {actions && <div className="page-actions">{actions}</div>}
      </header>
      {children}
    </div>
  )
}
