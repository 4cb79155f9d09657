import type { ErrorComponentProps } from '@tanstack/react-router'
import { asProblem } from '../api/problem'
import { ErrorPanel } from '../components/page/ErrorPanel'
import { BackButtons, Missing } from '../components/page/Missing'
import { Page } from '../components/page/Page'

export function NotFound() {
  return (
    <Page title="Page not found">
      <Missing title="This page does not exist">The link may be old or mistyped.</Missing>
    </Page>
  )
}

export function RouteError({ error, reset }: ErrorComponentProps) {
  return (
    <Page title="Something went wrong">
      <ErrorPanel problem={asProblem(error)} onRetry={reset} />
      <BackButtons />
    </Page>
  )
}
