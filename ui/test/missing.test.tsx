// @vitest-environment jsdom

import { Link } from '@tanstack/react-router'
import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { Missing } from '../src/components/page/Missing'
import { openPage } from './pages'

function Page() {
  return (
    <>
      <Missing title="This page does not exist">Mistyped.</Missing>
      <Link to="." search={{ again: '1' } as never}>
        again
      </Link>
    </>
  )
}

it('a missing page leads to the overview', async () => {
  const { path } = await openPage('/gone', Page, '/gone', {})
  await screen.findByText('This page does not exist')
  expect(screen.queryByRole('button', { name: 'Go back' })).toBeNull() // the user opened the console here
  await userEvent.click(screen.getByRole('link', { name: 'Go to the overview' }))
  await waitFor(() => expect(path()).toBe('/'))
})

it('a missing page leads back to where the user came from', async () => {
  const { search } = await openPage('/gone', Page, '/gone', {})
  await userEvent.click(await screen.findByRole('link', { name: 'again' }))
  await waitFor(() => expect(search()).toBe('?again=1'))
  await userEvent.click(await screen.findByRole('button', { name: 'Go back' }))
  await waitFor(() => expect(search()).toBe(''))
})
