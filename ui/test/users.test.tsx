// @vitest-environment jsdom
import { fireEvent, screen } from '@testing-library/react'
import { beforeEach, expect, it } from 'vitest'
import { CreateUser } from '../src/features/users/CreateUser'
import { openPage } from './pages'

beforeEach(() => sessionStorage.clear())

it('creating a user without a group warns, but is possible', async () => {
  const { asked } = await openPage('/users', () => <CreateUser opened onClose={() => {}} />, '/users', {
    'POST /v1/users': { name: 'ada' },
  })
  fireEvent.change(await screen.findByLabelText('Name'), { target: { value: 'ada' } })
  fireEvent.change(screen.getByLabelText('Password'), { target: { value: 'a long enough passphrase' } })
  expect(screen.getByText(/Without a group, ada can log in, but/)).toBeInTheDocument()
  fireEvent.click(screen.getByRole('button', { name: 'Create without group' }))
  await screen.findByRole('button', { name: 'Create without group' })
  await expect
    .poll(() => asked.find(({ what }) => what === 'POST /v1/users')?.body)
    .toEqual({ name: 'ada', password: 'a long enough passphrase', groups: [] })
})
