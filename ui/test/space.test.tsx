// @vitest-environment jsdom
import { screen } from '@testing-library/react'
import { expect, test } from 'vitest'
import { SpaceParts } from '../src/features/nodes/SpaceParts'
import { openPage } from './pages'

test('the parts of a storage mark estimates and leave out empty ones', async () => {
  const part = { estimated: true, until: null, note: '' }
  const parts = [
    { ...part, kind: 'bin', title: 'In the bin', bytes: 2048 },
    { ...part, kind: 'deleted', title: 'Deleted data', bytes: 0 },
  ]
  const Page = () => (
    <>
      <h1>Storage</h1>
      <SpaceParts node="s1" />
    </>
  )
  await openPage('/nodes', Page, '/nodes', {
    'GET /v1/nodes/s1/space': { parts, risks: [], problems: [], waits_for: ['web: prune 1 (running)'] },
  })

  await screen.findByText(/^about 2/)
  screen.getByText('web: prune 1 (running)')
  expect(screen.queryByText('Deleted data')).toBeNull()
})
