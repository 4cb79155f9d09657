// @vitest-environment jsdom
import { fireEvent, screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import { Conflicts } from '../src/features/sync/Conflicts'
import { drawer, openPage, verbs } from './pages'

const facts = { enabled: true, groups: [], rights: [], comment: '' }
const namesake = { facts, held: 'unlinked', reason: 'it is not linked', decisions: ['link', 'local'] }
const sides = [
  { origin: 'cluster', facts },
  { origin: 's1', ...namesake },
  { origin: 's2', ...namesake },
]
const change = { kind: 'user', name: 'ada', server: 's1', before: 'none', after: 'ADMIN', gains: [], losses: [] }
const preview = (digest: string, ...people: object[]) => ({ digest, people, decided: [{ name: 'ada', server: 's1' }] })
const refusal = (status: number) => Response.json({ status, code: 'refused', detail: 'No.' }, { status })

async function openLink(...answers: unknown[]) {
  const { asked } = await openPage('/sync', Conflicts, '/sync', {
    'GET /v1/sync/conflicts': { items: [{ kind: 'user', name: 'ada', sides }], total: 1 },
    'POST /v1/sync/conflicts/resolve': () => answers.shift() ?? {},
  })
  fireEvent.click(await screen.findByText('Link…'))
  const dialog = within(await drawer())
  const sent = () => asked.filter(({ what }) => what.startsWith('POST')).map(({ body }) => body)
  return { dialog, sent, button: dialog.getByRole('button', { name: 'Link' }) }
}

it('a conflict shows its reason, and only the decisions that apply', async () => {
  await openLink()
  expect(verbs(screen.getByLabelText('user ada'))).toEqual(['Link…', 'Keep separate…'])
  expect(screen.getByText('It is not linked')).toBeVisible()
})

it('a click only previews, with gains first and equal changes in one row', async () => {
  const gain = { ...change, gain: true, gains: ['login'] }
  const { dialog, sent } = await openLink(preview('d1', { ...change, name: 'bob' }, gain, { ...gain, server: 's2' }))

  expect((await dialog.findAllByRole('rowheader')).map((cell) => cell.textContent)).toEqual(['ada s1, s2', 'bob s1'])
  expect(sent()).toEqual([{ kind: 'user', names: ['ada'], link: ['s1', 's2'], dry_run: true }])
})

it('an outdated preview is replaced, and must be confirmed again', async () => {
  const { dialog, sent, button } = await openLink(
    preview('d1', change),
    refusal(412),
    preview('d2', { ...change, after: 'SUPERUSER' }),
  )
  await dialog.findByText('ADMIN')
  fireEvent.click(button)
  await dialog.findByText('SUPERUSER')
  await dialog.findByRole('alert')
  expect(sent()).toMatchObject([{ dry_run: true }, { digest: 'd1' }, { dry_run: true }])

  fireEvent.click(button)
  await expect.poll(() => sent()[3]).toEqual({ kind: 'user', names: ['ada'], link: ['s1', 's2'], digest: 'd2' })
})

it('another server needs its own preview', async () => {
  const { dialog, sent, button } = await openLink(preview('d1', change), refusal(403))
  await dialog.findByText('ADMIN')
  fireEvent.change(dialog.getByLabelText('On'), { target: { value: '2' } })
  await dialog.findByRole('alert')

  expect(sent()[1]).toMatchObject({ link: ['s2'], dry_run: true })
  expect(button).toBeDisabled()
})
