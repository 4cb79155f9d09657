// @vitest-environment jsdom
import { act, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import { Palette, palette } from '../src/app/Palette'
import { type Answers, openPage } from './pages'

const none = { items: [], total: 0 }
const client = { items: [{ id: 'c1', name: 'web.example.org', origin: 'cluster' }], total: 1 }

async function open(text: string, answers: Answers = {}) {
  const page = await openPage('/', Palette, '/', { 'GET /v1/nodes': none, ...answers })
  act(palette.open)

  const field = await screen.findByRole('textbox', { name: 'Search' })
  fireEvent.change(field, { target: { value: text } })

  return {
    url: () => page.path() + page.search(),
    press: (key: string) => fireEvent.keyDown(field, { key, code: key }),
  }
}

afterEach(() => act(palette.close))

it.each([
  ['run', {}, '/backups?run=%3F'],
  ['password', {}, '/settings'],
  ['web.example', { 'GET /v1/clients': client }, '/clients/web.example.org'],
  ['report.ods', {}, '/find?name=report.ods'],
  ['/srv/office/report.ods', {}, '/find?name=report.ods'],
])('Enter right after “%s” takes the first hit', async (text, answers, want) => {
  const { url, press } = await open(text, answers)
  press('Enter')

  await waitFor(() => expect(url()).toBe(want))
})

it('the arrow keys continue from the first hit', async () => {
  const { url, press } = await open('web', { 'GET /v1/clients': client })
  await screen.findByText('.example.org')
  press('ArrowDown')
  press('Enter')

  await waitFor(() => expect(url()).toBe('/notifications')) // for its webhooks
})
