// @vitest-environment jsdom
import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import type { Backup, Client } from '../src/api/types'
import { ConditionNote, RunBadge } from '../src/components/runs/BackupView'
import { BrowsePage } from '../src/features/backups/BrowsePage'
import { conditions } from '../src/features/backups/search'
import { RestoreButton } from '../src/features/clients/ClientWork'
// TestAllPlacesAgreeOnACondition checks that the API answers like this.
import answers from './conditions.json'
import { openPage } from './pages'

const stored = { id: 'new', task: 'files', status: 'succeeded', created_at: '2026-03-01T12:00:00Z' }
const old = { ...stored, ...answers.intact, id: 'old' }

it.each(Object.entries(answers))('a backup that is %s is shown and chosen as in the API', async (name, answer) => {
  const backup = { ...stored, ...answer } as Backup
  const page = () => (
    <>
      <RunBadge backup={backup} />
      <ConditionNote backup={backup} />
      <RestoreButton client={{ id: 'c1', origin: 'cluster' } as Client} />
    </>
  )
  const lists = [backup, old]
  const { asked } = await openPage('/', page, '/', { 'GET /v1/backups': () => ({ items: [lists.shift()] }) })

  const target = backup.usable ? '/backups/new/browse' : '/backups/old/browse?instead=new'
  expect(await screen.findByRole('link')).toHaveAttribute('href', target)
  expect(asked.some(({ query }) => query.has('usable'))).toBe(!backup.usable)
  expect(screen.getByText(name === 'intact' ? 'Succeeded' : RegExp(`^${name.replace('_', ' ')}$`, 'i'))).toBeVisible()
  expect(screen.queryByText(`This backup ${backup.condition_text}.`) === null).toBe(name === 'intact')
  expect(conditions).toContain(name)
})

it('the files of an older backup say why the newest was passed over', async () => {
  await openPage('/backups/$id/browse', BrowsePage, '/backups/old/browse?instead=new', {
    'GET /v1/backups/old': old,
    'GET /v1/backups/new': { ...stored, ...answers.damaged },
  })

  expect(await screen.findByText(/was passed over, because it is damaged/)).toBeVisible()
})
