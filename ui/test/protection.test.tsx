// @vitest-environment jsdom
import { screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import { ClientsPage } from '../src/features/clients/ClientsPage'
import { openPage } from './pages'

const hoursAgo = (hours: number) => new Date(Date.now() - hours * 3_600_000).toISOString()

it('a client whose task fails shows its last good backup and the failure', async () => {
  const client = {
    id: 'c1',
    client: 'web-1',
    status: 'protected',
    reason: '',
    backed_up_at: null,
    newest_backup_at: hoursAgo(5.5),
    failure: { task: 'dump', backup: 'b9', at: hoursAgo(2.5), error: 'no answer since 2026-12-21 23:52 UTC' },
    tasks: [{ task: 'dump', status: 'protected' }],
  }
  await openPage('/clients', ClientsPage, '/clients?sort=status', {
    'GET /v1/protection': { items: [client], total: 1 },
  })

  const row = within(await screen.findByRole('row', { name: /web-1/ }))
  expect(row.getByText('5 h ago')).toBeInTheDocument()
  expect(row.getByRole('link', { name: 'failed 2 h ago' })).toHaveAttribute('href', '/backups/b9')
  expect(row.getByText('The last backup of dump failed: no answer since 22 Dec 2026, 00:52')).toBeInTheDocument()
  expect(row.getByRole('button', { name: 'Run task' })).toBeInTheDocument()
})
