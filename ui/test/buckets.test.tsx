// @vitest-environment jsdom
import { fireEvent, screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import { money } from '../src/components/buckets/costs'
import { BucketsPage } from '../src/features/buckets/BucketsPage'
import { drawer, openPage, verbs } from './pages'

const use = { writes: 5, lists: 1, reads: 2, deletes: 0, uploaded_bytes: 0, downloaded_bytes: 0, stored_bytes: 2048 }
const tampering = { last_seen: '2026-03-01T12:00:00Z', objects: 2, examples: ['blobs/r1/p01: hidden'] }
const bucket = {
  id: 's1',
  name: 'vault/bcm',
  status: 'tampered',
  reason: 'somebody else has changed 2 objects',
  location: { endpoint: 'https://s3.example.org' },
  storage: 'cloud-1',
  has_storage: true,
  other_storages: [],
  used: 2048,
  full_scrub: { bytes: 2048 },
  tampering,
}

const costs = {
  month: '2026-03',
  items: [{ id: 'r1', repository: 'web-1', use }],
  total: 1,
  buckets: [{ id: 's1', overhead: use, total: use }],
  sums: [],
}

it('formats money as the command line does', () => {
  const amounts = [0, 0.004, 0.005, 1234.5].map((amount) => money({ amount, currency: 'EUR' }))

  expect(amounts).toEqual(['0.00 EUR', '<0.01 EUR', '0.01 EUR', '1,234.50 EUR'])
  expect(money({ amount: 2, currency: '' })).toBe('2.00')
})

it('a bucket without prices shows its use but no money, and its tampering can be acknowledged', async () => {
  let current: object = bucket
  await openPage('/buckets', BucketsPage, '/buckets?bucket=s1', {
    'GET /v1/buckets/s1': () => current,
    'GET /v1/bucket-costs': costs,
    'POST /v1/buckets/s1/acknowledge': () => (current = { ...bucket, tampering: { ...tampering, acknowledged: true } }),
  })

  const details = await drawer()
  expect(await within(details).findByRole('row', { name: /web-1/ })).toHaveTextContent('web-12.00 KiB80 B0 B–')
  expect(details).toHaveTextContent('To see money, set storage.bucket.prices')
  expect(details).toHaveTextContent('blobs/r1/p01: hidden')
  expect(verbs(details)).not.toContain('Give up…')

  fireEvent.click(screen.getByRole('button', { name: 'Acknowledge' }))
  await screen.findByText(/They are acknowledged/)
})
