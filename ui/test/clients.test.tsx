// @vitest-environment jsdom
import { fireEvent, screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import { ClientPage } from '../src/features/clients/ClientPage'
import { openPage, verbs } from './pages'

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
  const { search } = await openPage('/clients/$client', ClientPage, '/clients/db-9', {
    'GET /v1/clients/db-9': client,
    'GET /v1/protection': { items: [{ ...row, id: 'c2', client: 'db-99', reason: 'Another one.' }, row], total: 2 },
  })
  expect(await screen.findByText('No task backs it up.')).toBeInTheDocument()
  fireEvent.click(screen.getAllByRole('link', { name: 'Create task' })[0]!)
  await waitFor(() => expect(search()).toBe('?edit=%3F&of=db-9'))
})

it('the client of a standalone server has its own backups, and can’t be changed there', async () => {
  const { asked } = await openPage('/clients/$client', ClientPage, '/clients/v1.x.far', {
    'GET /v1/clients/v1.x.far': { ...client, id: 'v1.x.far', origin: 'sesam-1', seen_at: '2026-01-01T00:00:00Z' },
  })
  expect(await screen.findByText(/None among the newest results/)).toBeInTheDocument()
  expect(asked.find(({ what }) => what === 'GET /v1/backups')?.query.get('origin')).toBe('sesam-1')
  await screen.findByRole('button', { name: 'Restrict access' })
  expect(verbs().filter((verb) => !verb.startsWith('Copy'))).toEqual([
    'Move…',
    'Edit',
    'Disable…',
    'Retire…',
    'Remove…',
    'Restrict access',
  ])
  for (const name of ['Edit', 'Disable…', 'Remove…'])
    expect(screen.getByRole('button', { name })).toHaveAttribute('aria-disabled', 'true')
  expect(screen.queryByRole('link', { name: 'Create task' })).toBeNull()
})

it('a client doesn’t show the backups of a namesake on a SEP sesam server', async () => {
  const { asked } = await openPage('/clients/$client', ClientPage, '/clients/db-9', { 'GET /v1/clients/db-9': client })
  expect(await screen.findByText('No backups yet.')).toBeInTheDocument()
  expect(asked.find(({ what }) => what === 'GET /v1/backups')?.query.get('origin')).toBe('cluster')
})
