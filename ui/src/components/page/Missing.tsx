import { Button } from '@mantine/core'
import { Link, useCanGoBack, useRouter } from '@tanstack/react-router'
import type { ReactNode } from 'react'

/** Shown instead of a page or an object that does not exist, with buttons that lead back. */
export function Missing({ title, children }: { title: string; children: ReactNode }) {
  return (
    <div className="empty">
      <p className="empty-title">{title}</p>
      <p className="empty-text">{children}</p>
      <BackButtons />
    </div>
  )
}

/** Leads back to the previous page, if there is one, and to the overview. */
export function BackButtons() {
  const { history } = useRouter()
  const canGoBack = useCanGoBack()
  return (
    <div className="way-back">
      {canGoBack && (
        <Button variant="default" onClick={() => history.back()}>
          Go back
        </Button>
      )}
      <Button component={Link} to="/">
        Go to the overview
      </Button>
    </div>
  )
}
