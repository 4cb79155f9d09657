// @vitest-environment jsdom
import { fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { AllWarnings } from '../src/components/runs/AllWarnings'
import { openPage } from './pages'

afterEach(() => vi.restoreAllMocks())

it('the warnings of a restore are loaded page by page, with a note about those only in the log', async () => {
  const page: Record<string, unknown> = {
    items: [{ path: 'srv/a', reason: 'no room' }],
    total: 2,
    next: 'there',
    more: 7,
    node: 'backup-1',
  }
  const Page = () => <AllWarnings noun="jobs" id="r" warnings={9} />
  const { asked } = await openPage('/restores', Page, '/restores', { 'GET /v1/jobs/r/warnings': page })
  expect(asked.filter(({ what }) => what.includes('warnings'))).toHaveLength(0)
  fireEvent.click(await screen.findByRole('button', { name: 'Show all 9 warnings' }))
  await screen.findByText('srv/a:')
  expect(screen.queryByText(/more warnings/)).toBeNull()
  Object.assign(page, { items: [{ path: '', reason: 'only 2 files were there' }], next: undefined })
  fireEvent.click(screen.getByRole('button', { name: 'Show more' }))
  await screen.findByText('7 more warnings in the log of node backup-1')
  await waitFor(() => expect(screen.getByRole('list', { name: 'Warnings' }).children).toHaveLength(2))
})
