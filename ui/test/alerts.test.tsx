// @vitest-environment jsdom
import { screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AlertsPage } from '../src/features/alerts/AlertsPage'
import { attention } from '../src/features/overview/attention'
import { drawer, openPage } from './pages'

const failed = {
  id: 'backup_failed:tasks:t1',
  severity: 'critical',
  kind: 'backup_failed',
  impact: 'at_risk',
  object: { kind: 'tasks', id: 't1', name: 'files' },
  since: null,
  text: '',
  harm: 'Task files has no backup of web-1.',
  cause: 'Its last backup failed.',
  next_step: 'Run the task again.',
  command: 'bcm backup run files',
  silence: null,
  related: { kind: 'backups', id: 'b1', name: 'files' },
  action: { label: 'Run task', method: 'POST', path: '/v1/backups', body: { task: 't1' }, right: 'backups:run' },
}

it('carries out the next step of an alert, and silences it', async () => {
  const user = userEvent.setup()
  const page = await openPage('/alerts', AlertsPage, `/alerts?alert=${failed.id}`, {
    'GET /v1/alerts': { items: [failed], total: 1 },
  })
  const details = await drawer()
  expect(details.textContent).toContain('Its last backup failed.')
  expect(details.textContent).toContain('bcm backup run files')
  await user.click(within(details).getByRole('button', { name: 'Run task' }))
  expect(page.asked.find(({ what }) => what === 'POST /v1/backups')?.body).toEqual({ task: 't1' })
  await user.click(within(details).getByRole('button', { name: 'Silence…' }))
  await user.type(await screen.findByLabelText('Reason'), 'new disk at noon')
  await user.click(screen.getByRole('button', { name: 'Silence' }))
  expect(page.asked.find(({ what }) => what === `PUT /v1/alerts/${failed.id}/silence`)?.body).toEqual({
    reason: 'new disk at noon',
  })
})

it('says that the problem of an old link is solved', async () => {
  await openPage('/alerts', AlertsPage, '/alerts?alert=gone', { 'GET /v1/alerts': { items: [], total: 0 } })
  expect((await drawer()).textContent).toContain('This problem is solved.')
})

const offline = { ...failed, id: 'node_offline:nodes:n1', severity: 'warning', harm: 'web-1 is off.' }
const group = [offline, { ...failed, caused_by: offline.id }]

it('lists consequences under their cause', async () => {
  await openPage('/alerts', AlertsPage, `/alerts?alert=${offline.id}`, { 'GET /v1/alerts': { items: group, total: 2 } })
  expect(within(await drawer()).getByLabelText('Consequences').textContent).toContain(failed.harm)
  expect(attention({ alerts: group, failed: [] })).toMatchObject([{ title: offline.harm, severity: 'bad' }])
})

it('ends a silence that has outlasted its alert', async () => {
  const idle = { ...failed, silence: { by: 'ada', until: '2030-01-01T00:00:00Z', reason: '' } }
  const page = await openPage('/alerts', AlertsPage, '/alerts', {
    'GET /v1/alerts': { items: [], total: 0, idle_silences: [idle] },
  })
  await userEvent.click(await screen.findByRole('button', { name: 'End silence' }))
  expect(page.asked.map(({ what }) => what)).toContain(`DELETE /v1/alerts/${failed.id}/silence`)
})

it('cancels all enrolments of a machine, and no others', async () => {
  const object = { kind: 'tokens', id: 'old', name: 'db' }
  const missed = { ...failed, id: 'missed', kind: 'client_not_joined', object, action: undefined }
  const tokens = Object.entries({ valid: 'db', other: 'db-2', old: 'db' }).map(([id, client]) => ({ id, client }))
  const page = await openPage('/alerts', AlertsPage, '/alerts?alert=missed', {
    'GET /v1/alerts': { items: [missed], total: 1 },
    'GET /v1/join-tokens': { items: tokens, total: 3 },
  })
  await userEvent.click(within(await drawer()).getByRole('button', { name: 'Cancel enrolment' }))

  const deletions = () => page.asked.map(({ what }) => what).filter((what) => what.startsWith('DELETE'))
  await expect.poll(deletions).toEqual(['DELETE /v1/join-tokens/valid', 'DELETE /v1/join-tokens/old'])
})
