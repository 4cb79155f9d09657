// @vitest-environment jsdom
import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { FindPage } from '../src/features/backups/FindPage'
import { HistoryDrawer } from '../src/features/backups/HistoryDrawer'
import { openPage } from './pages'

const noFiles = 'No files match “invoice”'
const incomplete = 'The search is incomplete'
const timedOut = { client: 'web-1', reason: '0 of 1 backup searched within the limits of time and memory' }
const offline = { client: 'web-1', reason: '', unavailable: ['storage-1'] }

it.each([
  ['web-1', { searched: 1, partial: false }, noFiles, '1 of 1 backup searched'],
  ['web-1', { searched: 0, partial: true }, incomplete, '0 of 1 backup searched'],
  ['', { searched: 1, missed: [] }, noFiles, '1 of 1 client searched'],
  ['', { searched: 1, missed: [timedOut] }, incomplete, '0 of 1 client searched'],
  ['', { searched: 1, missed: [offline] }, incomplete, '0 of 1 client searched'],
])('only a complete search says that no files match: %s %j', async (client, result, title, coverage) => {
  const response = { items: [], total: 0, backups: 1, clients: 1, ...result }
  await openPage('/find', FindPage, `/find?name=invoice&client=${client}`, {
    'GET /v1/files': response,
    'GET /v1/clients/web-1/files': response,
  })

  expect(await screen.findByText(new RegExp(coverage))).toBeVisible()
  expect([noFiles, incomplete].filter((text) => screen.queryByText(text))).toEqual([title])
})

it('an incomplete history does not say that no backup contains the file', async () => {
  const Page = () => <HistoryDrawer client="web-1" task="" path="/etc/hosts" onClose={() => {}} />
  const headers = { 'Bcm-Unsearched': 'some backups are missing' }
  await openPage('/find', Page, '/find', {
    'GET /v1/clients/web-1/history': () => Response.json({ items: [], total: 0 }, { headers }),
  })

  expect(await screen.findByText(`${incomplete}: some backups are missing.`)).toBeVisible()
  expect(screen.queryByText('No backup contains this file.')).toBeNull()
})
