// @vitest-environment jsdom
import { fireEvent, screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import { BackupsPage } from '../src/features/backups/BackupsPage'
import { openPage } from './pages'

const backup = (id: string, task: string, status: string) => ({
  id,
  task,
  task_id: task || undefined,
  status,
  client: 'web-1',
  stats: {},
})

it('selected backups are run again if they are incomplete, and each task once', async () => {
  const items = [
    backup('b1', 'files', 'failed'),
    backup('b2', 'files', 'failed'),
    backup('b3', 'mail', 'succeeded'),
    backup('b4', '', 'cancelled'),
    backup('b5', '', 'failed'),
  ]
  const { asked } = await openPage('/backups', BackupsPage, '/backups', {
    'GET /v1/backups': { items, total: items.length },
  })

  for (const { id } of items) fireEvent.click(await screen.findByLabelText(new RegExp(`^Select .* ${id}$`)))
  fireEvent.click(screen.getByRole('button', { name: 'Run again (3)' }))

  await waitFor(() => expect(screen.queryByRole('region', { name: 'Selected rows' })).toBeNull())
  expect(
    asked
      .map(({ what }) => what)
      .filter((what) => what.startsWith('POST'))
      .sort(),
  ).toEqual(['b2', 'b4', 'b5'].map((id) => `POST /v1/backups/${id}/rerun`))
})
