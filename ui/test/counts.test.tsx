// @vitest-environment jsdom
import { screen, waitFor } from '@testing-library/react'
import { describe, expect, it } from 'vitest'
import { Rail } from '../src/app/Rail'
import { AlertsPage } from '../src/features/alerts/AlertsPage'
import { AttentionCard, useAttention } from '../src/features/overview/AttentionCard'
import { openPage } from './pages'

const stats = {
  clients: 50,
  tasks: 1,
  users: 1,
  nodes: { total: 9, by_role: { 'sesam-server': 1 } },
  backups: { total: 0 },
}

const alert = (harm: string, severity: string, silence?: object) => ({
  id: harm,
  harm,
  severity,
  silence,
  kind: 'node_offline',
  next_step: '',
  object: { name: 'n1' },
})
const items = [alert('Known problem', 'critical', { by: 'ada' }), alert('New problem', 'warning')]
const answers = { 'GET /v1/alerts': { items, total: 2 }, 'GET /v1/stats': stats }

describe('a silenced alert', () => {
  it('is not counted in the navigation, and does not colour its badge', async () => {
    await openPage('/', () => <Rail />, '/', answers)

    const badge = await waitFor(() => document.querySelector('.rail-alerts') ?? Promise.reject(new Error('no badge')))
    expect(badge).toHaveTextContent('1')
    expect(badge).toHaveClass('tone-amber')
  })

  it('is marked in the list', async () => {
    await openPage('/alerts', AlertsPage, '/alerts', answers)

    expect(await screen.findByRole('row', { name: /Known problem/ })).toHaveTextContent('Silenced')
    expect(screen.getByRole('row', { name: /New problem/ })).not.toHaveTextContent('Silenced')
  })

  it('needs no attention on the overview', async () => {
    await openPage('/', () => <AttentionCard items={useAttention()} />, '/', answers)

    expect(await screen.findByRole('link', { name: '1 silenced alert' })).toBeInTheDocument()
    expect(screen.getAllByRole('listitem').map((item) => item.textContent)).toEqual(['New problem'])
  })
})
