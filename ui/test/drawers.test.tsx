// @vitest-environment jsdom
import { fireEvent, screen } from '@testing-library/react'
import { describe, expect, it, vi } from 'vitest'
import { Problem } from '../src/api/problem'
import type { ObjectQuery } from '../src/components/dialog/DetailsDrawer'
import { FormDrawer } from '../src/components/form/FormDrawer'
import { show } from './render'

const loaded: ObjectQuery<{ name: string }> = { data: { name: 'web-1' }, error: null, refetch: vi.fn() }
const form = (name: string, query = loaded) => (
  <FormDrawer noun="client" name={name} query={query} size={500} onClose={() => undefined}>
    {(data) => <p>{data ? `form of ${data.name}` : 'empty form'}</p>}
  </FormDrawer>
)

describe('form drawer', () => {
  it('has an empty form for a new object, even if another one is loaded', () => {
    show(form('?'))
    expect(screen.getByRole('dialog', { name: 'Create client' })).toHaveTextContent('empty form')
    expect(screen.queryByText('form of web-1')).toBeNull()
  })

  it('has the form of an existing object, and nothing when it is closed', () => {
    const { again } = show(form('web-1'))
    expect(screen.getByRole('dialog', { name: 'Edit web-1' })).toHaveTextContent('form of web-1')
    again(form(''))
    expect(screen.queryByText(/form/)).toBeNull()
  })

  it('shows why an object cannot be loaded, and loads it again on request', () => {
    const refetch = vi.fn()
    show(form('web-1', { data: undefined, error: new Error('no such client'), refetch }))
    expect(screen.queryByText(/form/)).toBeNull()
    fireEvent.click(screen.getByRole('button', { name: 'Try again' }))
    expect(refetch).toHaveBeenCalledOnce()
  })
})

it('a drawer offers no retry for an object that does not exist', () => {
  show(form('web-1', { data: undefined, error: new Problem(404, { detail: 'no client "web-1"' }), refetch: vi.fn() }))
  expect(screen.getByText('Not found')).toBeInTheDocument()
  expect(screen.queryByRole('button', { name: 'Try again' })).toBeNull()
})
