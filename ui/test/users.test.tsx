// @vitest-environment jsdom
import { fireEvent, screen } from '@testing-library/react'
import { beforeEach, expect, it } from 'vitest'
import { CreateUser } from '../src/features/users/CreateUser'
import { openPage } from './pages'

beforeEach(() => sessionStorage.clear())

it('the form for a new user asks for a group', async () => {
  const { asked } = await openPage('/users', () => <CreateUser opened onClose={() => {}} />, '/users', {
    'GET /v1/groups': { items: [{ id: 'g1', name: 'Operators' }], total: 1 },
    'POST /v1/users': { name: 'ada' },
  })
  fireEvent.change(await screen.findByLabelText('Name'), { target: { value: 'ada' } })
  fireEvent.change(screen.getByLabelText('Password'), { target: { value: 'a long enough passphrase' } })
  fireEvent.click(screen.getByPlaceholderText('Choose groups'))
  const option = await screen.findByText('Operators')
  fireEvent.click(screen.getByRole('button', { name: 'Create' }))
  await screen.findByText('Choose a group')

  fireEvent.click(option)
  fireEvent.click(screen.getByRole('button', { name: 'Create' }))
  await expect
    .poll(() => asked.find(({ what }) => what === 'POST /v1/users')?.body)
    .toEqual({ name: 'ada', password: 'a long enough passphrase', groups: ['Operators'] })
})
