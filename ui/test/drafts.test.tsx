// @vitest-environment jsdom
import { TextInput } from '@mantine/core'
import { cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { useState } from 'react'
import { beforeEach, describe, expect, it } from 'vitest'
import { Drawer, Modal } from '../src/components/dialog/Dialog'
import { FormFoot } from '../src/components/form/FormFoot'
import { forgetDrafts, useDraft } from '../src/components/form/useDraft'
import { openPage } from './pages'

const first = { name: 'web', note: '', list: [{ at: '02:30' }], password: '' }

function Form({ begin = first }) {
  const form = useDraft('things/1', begin, ['password'])
  const [shown, setShown] = useState(true)
  const field = (name: 'name' | 'note' | 'password') => (
    <TextInput label={name} value={form.values[name]} onChange={(e) => form.set({ [name]: e.currentTarget.value })} />
  )
  if (!shown) return <p>closed</p>
  return (
    <form>
      {field('name')}
      {field('note')}
      {field('password')}
      <FormFoot submitLabel="Save" busy={false} problem={undefined} draft={form} onCancel={() => setShown(false)} />
    </form>
  )
}

const open = async (begin = first) => {
  cleanup() // as after a reload
  await openPage('/form', () => <Form begin={begin} />, '/form', {})
  await screen.findByLabelText('name')
}
const type = (label: string, value: string) => fireEvent.change(screen.getByLabelText(label), { target: { value } })
const resume = () => fireEvent.click(screen.getByRole('button', { name: 'Take them back' }))
const stored = () => Object.values(sessionStorage).join()

describe('typed text', () => {
  beforeEach(() => sessionStorage.clear())

  it('comes back on request after a reload, without secrets', async () => {
    await open()
    type('note', 'half a sentence')
    type('password', 'hush-hush')
    expect(stored()).toBe('{"before":{"note":""},"values":{"note":"half a sentence"}}')
    await open()
    await open()
    expect(screen.getByLabelText('note')).toHaveValue('')
    resume()
    expect(screen.getByLabelText('note')).toHaveValue('half a sentence')
    expect(screen.getByLabelText('password')).toHaveValue('')
  })

  it('does not revert what others changed in the meantime', async () => {
    await open()
    type('note', 'mine')
    await open({ ...first, name: 'renamed' })
    resume()
    expect(screen.getByLabelText('name')).toHaveValue('renamed')
    expect(screen.getByLabelText('note')).toHaveValue('mine')
  })

  it('is discarded by Cancel, new entries and a logout', async () => {
    await open()
    type('note', 'x')
    fireEvent.click(screen.getByRole('button', { name: 'Cancel' }))
    expect(stored()).toBe('')
    await open()
    type('note', 'y')
    await open()
    type('name', 'z')
    expect(stored()).toBe('{"before":{"name":"web"},"values":{"name":"z"}}')
    forgetDrafts()
    expect(stored()).toBe('')
  })

  it('of another shape is ignored', async () => {
    const values = { name: 5, list: [{ at: 1 }], other: 'x', password: 'p' }
    for (const text of ['{', '[]', 'null', '{"name":"old format"}', JSON.stringify({ before: first, values })]) {
      sessionStorage.setItem('bcm-draft/admin/things/1', text)
      await open()
      expect(screen.queryByRole('button', { name: 'Take them back' })).toBeNull()
    }
  })
})

function Stack() {
  const [drawer, setDrawer] = useState(true)
  const [modal, setModal] = useState(false)
  return (
    <>
      <Drawer opened={drawer} onClose={() => setDrawer(false)} title="Below" transitionProps={{ duration: 0 }}>
        <button type="button" onClick={() => setModal(true)}>
          more
        </button>
        <Modal opened={modal} onClose={() => setModal(false)} title="Above" transitionProps={{ duration: 0 }}>
          text
        </Modal>
      </Drawer>
    </>
  )
}

it('Esc closes only what was opened last', async () => {
  await openPage('/stack', Stack, '/stack', {})
  fireEvent.click(await screen.findByRole('button', { name: 'more' }))
  await screen.findByText('Above')
  fireEvent.keyDown(document.body, { key: 'Escape' })
  await waitFor(() => expect(screen.queryByText('Above')).toBeNull())
  expect(screen.getByText('Below')).toBeInTheDocument()
  fireEvent.keyDown(document.body, { key: 'Escape' })
  await waitFor(() => expect(screen.queryByText('Below')).toBeNull())
})
