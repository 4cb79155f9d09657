// @vitest-environment jsdom
import { fireEvent, waitFor, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import { ClientsPage } from '../src/features/clients/ClientsPage'
import { drawer, openPage } from './pages'

const place = { sites: [], labels: {} }
const client = {
  id: 'c1',
  name: 'db-9',
  origin: 'cluster',
  node: '',
  labels: {},
  repository: 'db-9',
  copies: 1,
  parallel: 0,
  placement: { managers: place, storages: place },
}
const row = {
  id: 'c1',
  client: 'db-9',
  status: 'unprotected',
  reason: 'No task backs it up.',
  tasks: [],
  backed_up_at: null,
}

it('a client says why it is not protected, and leads to the form for its first task', async () => {
  const { search } = await openPage('/clients', ClientsPage, '/clients?client=db-9', {
    'GET /v1/clients/db-9': client,
    'GET /v1/protection': { items: [{ ...row, id: 'c2', client: 'db-99', reason: 'Another one.' }, row], total: 2 },
  })
  const details = within(await drawer())
  expect(await details.findByText('No task backs it up.')).toBeInTheDocument()
  fireEvent.click(details.getAllByRole('link', { name: 'Create task' })[0]!)
  await waitFor(() => expect(search()).toBe('?edit=%3F&of=db-9'))
})
