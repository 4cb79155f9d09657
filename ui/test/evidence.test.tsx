// @vitest-environment jsdom
import { fireEvent, screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import { connection } from '../src/api/client'
import type { Node } from '../src/api/types'
import { RestoreDialog } from '../src/features/backups/RestoreDialog'
import { CapacityCell } from '../src/features/nodes/columns'
import { openPage } from './pages'

it('a disk that other files fill is shown as full', async () => {
  const node = { capacity: { total: 200_000, used: 0, free: 10_000 } } as Node
  await openPage('/nodes', () => <CapacityCell node={node} />, '/nodes', {})

  expect(await screen.findByRole('img', { name: /^95\s% full: 0\sB backups, .* other, .* free/ })).toBeInTheDocument()
})

it('a restore that has skipped its file says so, and offers the other rules', async () => {
  const job = {
    id: 'j1',
    kind: 'restore',
    backup: 'b1',
    status: 'succeeded',
    result: 'skipped',
    path: '/report',
    origin: true,
    node: 'n1',
    exclude: ['*.log'],
    check_room: true,
    stats: { files: 0, bytes: 0, skipped: 1 },
  }
  const restore = 'POST /v1/backups/b1/restore'
  const dialog = () => <RestoreDialog backup="b1" paths={['/report']} onClose={() => {}} />
  const { asked } = await openPage('/find', dialog, '/find', { [restore]: job, 'GET /v1/jobs/j1': job })
  fireEvent.click(await screen.findByRole('radio', { name: 'Original location' }))
  fireEvent.click(screen.getByRole('button', { name: 'Restore' }))

  expect(await screen.findByText('Nothing was restored: a different file is there')).toBeInTheDocument()
  expect(screen.queryByText('Succeeded')).toBeNull()

  fireEvent.click(screen.getByRole('button', { name: 'Keep both' }))
  await waitFor(() =>
    expect(asked.findLast(({ what }) => what === restore)?.body).toMatchObject({
      path: '/report',
      overwrite: 'beside',
      exclude: ['*.log'],
      check_room: true,
    }),
  )
})

it('the age of the state is known while there is no leader', () => {
  connection.update(new Headers({ 'Bcm-Leader': '', 'Bcm-Last-Contact': '1m1s' }))
  expect(Date.now() - connection.responder.stateAt!).toBeGreaterThanOrEqual(61_000)

  connection.update(new Headers({ 'Bcm-Leader': 'm1' }))
  expect(connection.responder.stateAt).toBeUndefined()
})
