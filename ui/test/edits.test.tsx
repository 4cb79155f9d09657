// @vitest-environment jsdom
import { cleanup, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { useState } from 'react'
import { beforeEach, describe, expect, it } from 'vitest'
import { saveEdit } from '../src/components/form/edit'
import { merge } from '../src/components/form/merge'
import { GroupForm } from '../src/features/groups/GroupForm'
import { MailServerDialog } from '../src/features/notifications/MailServerForm'
import { ProviderForm } from '../src/features/providers/ProviderForm'
import { TaskFormDrawer } from '../src/features/tasks/TaskForm'
import { type Answers, openPage } from './pages'

describe('merging', () => {
  const base = { kind: 'paths', paths: '/etc', keep: { daily: 7, weekly: 4 }, nodes: ['a'] }
  const keep = (daily: number, weekly: number) => ({ keep: { daily, weekly } })

  it.each([
    ['different fields', { paths: '/srv' }, keep(99, 4), { paths: '/srv', ...keep(99, 4) }, []],
    ['different parts of a field', keep(5, 4), keep(7, 9), keep(5, 9), []],
    ['the same change', keep(5, 4), keep(5, 4), keep(5, 4), []],
    ['the same field', keep(5, 4), keep(99, 9), keep(5, 9), ['keep.daily']],
    ['the same list', { nodes: [] }, { nodes: ['a', 'b'] }, { nodes: [] }, ['nodes']],
    ['a field that they turned off', { paths: '/srv' }, { kind: 'command' }, { paths: '/srv' }, ['kind']],
    ['a field that I turn off', { kind: 'command' }, { paths: '/srv' }, { kind: 'command', paths: '/srv' }, ['kind']],
  ])('changes of %s', (_, mine, theirs, merged, conflicts) => {
    const versions = { base, mine: { ...base, ...mine }, theirs: { ...base, ...theirs } }

    expect(merge<typeof base>(versions, { kind: ['paths'] })).toEqual({ merged: { ...base, ...merged }, conflicts })
  })
})

const task = {
  id: 't1',
  index: 10,
  name: 'files',
  client: 'web-1',
  schedule: null,
  source: { command: ['dump'], name: 'db.sql' },
  retention: { daily: 7, weekly: 4 },
  nodes: [],
  priority: 0,
  retry: { attempts: 1 },
  max_runtime: '',
  max_age: '',
  bandwidth: [],
  pre: [],
  post: [],
}

const theirs = { ...task, index: 11, retention: { daily: 99, weekly: 9 } }
const click = async (name: string) => fireEvent.click(await screen.findByRole('button', { name }))
const type = async (label: string, value: string) =>
  fireEvent.change(await screen.findByLabelText(label), { target: { value } })

/** Opens the form of a task. By the time it is saved, the server has the version "theirs". */
async function openTask(shown: object, answers: Answers = {}) {
  cleanup()
  const { asked } = await openPage(
    '/',
    () => <TaskFormDrawer task="files" client="" like="" onClose={() => {}} />,
    '/',
    {
      'GET /v1/tasks/files': shown,
      'GET /v1/tasks/t1': theirs,
      'PATCH /v1/tasks/t1': theirs,
      ...answers,
    },
  )

  return () =>
    asked.filter(({ what }) => what.startsWith('PATCH')).map(({ body, headers }) => [headers.get('If-Match'), body])
}

async function question() {
  const rows = within(await screen.findByRole('alert'))
    .getAllByRole('row')
    .slice(1)

  return rows.map((row) => [...row.children].map((cell) => cell.textContent))
}

describe('a form that edits an object', () => {
  beforeEach(() => sessionStorage.clear())

  it('asks before it overwrites a field that somebody else has changed', async () => {
    const patches = await openTask(task)
    await type('Daily', '5')
    await click('Save')

    expect(await question()).toEqual([['Daily', '99', '5']])
    expect(patches()).toEqual([])

    await click('Save my values')
    await waitFor(() => expect(patches()).toEqual([['"11"', { retention: { daily: 5, weekly: 9 } }]]))
  })

  it('can take their value and keep the other entries', async () => {
    const patches = await openTask(task)
    await type('Daily', '5')
    await type('Priority', '3')
    await click('Save')
    await click('Use their values')

    expect(screen.getByLabelText('Daily')).toHaveValue('99')

    await click('Save')
    await waitFor(() => expect(patches()).toEqual([['"11"', { priority: 3 }]]))
  })

  it('asks about entries that were restored after a reload', async () => {
    await openTask(task)
    await type('Daily', '5')
    await openTask(theirs)
    await click('Take them back')
    await click('Save')

    expect(await question()).toEqual([['Daily', '99', '5']])
  })

  it('notices a change between reading and writing', async () => {
    const versions = [task, theirs]
    const patches = await openTask(task, {
      'GET /v1/tasks/t1': () => versions.shift(),
      'PATCH /v1/tasks/t1': () => Response.json({ code: 'precondition' }, { status: 412 }),
    })
    await type('Daily', '5')
    await click('Save')

    expect(await question()).toEqual([['Daily', '99', '5']])
    expect(patches().map(([version]) => version)).toEqual(['"10"'])
  })

  it('does not give a group back a right that somebody else has taken', async () => {
    const group = { id: 'g1', index: 1, name: 'Ops', description: '', rank: 10, rights: ['data:write'], external: [] }
    const { asked } = await openPage('/', () => <GroupForm group={group as never} onClose={() => {}} />, '/', {
      'GET /v1/groups/g1': { ...group, index: 2, rights: [] },
    })
    await type('Description', 'Night shift')
    await click('Save')

    await waitFor(() =>
      expect(asked.find(({ what }) => what.startsWith('PATCH'))?.body).toEqual({ description: 'Night shift' }),
    )
  })

  it('does not undo a change that arrives while a provider is open', async () => {
    const provider = { id: 'p1', name: 'sso', type: 'oidc', issuer: 'https://a', client_id: 'old', urls: [] }
    function Page() {
      const [shown, setShown] = useState(provider)
      return (
        <>
          <button type="button" onClick={() => setShown({ ...provider, client_id: 'theirs' })}>
            Live update
          </button>
          <ProviderForm provider={shown as never} onClose={() => {}} />
        </>
      )
    }

    const { asked } = await openPage('/', Page, '/', {})
    await type('Claim with the groups', 'roles')
    await click('Live update')
    await click('Save')

    await waitFor(() =>
      expect(asked.find(({ what }) => what.startsWith('PATCH'))?.body).toEqual({ groups_claim: 'roles' }),
    )
  })

  it('merges the mail server again after a change between reading and writing', async () => {
    const first = { index: 4, address: 'mail:587', from: 'a@example.org' }
    const versions = [first, first, { ...first, index: 5, address: 'theirs:587' }]
    const refusals = [Response.json({ code: 'precondition' }, { status: 412 })]
    const { asked } = await openPage('/', () => <MailServerDialog opened onClose={() => {}} />, '/', {
      'GET /v1/mail-server': () => versions.shift(),
      'PUT /v1/mail-server': () => refusals.shift() ?? first,
    })
    await type('Sender', 'b@example.org')
    await click('Connect and save')

    const puts = () => asked.filter(({ what }) => what.startsWith('PUT'))
    await waitFor(() => expect(puts().map(({ headers }) => headers.get('If-Match'))).toEqual(['"4"', '"5"']))
    expect(puts()[1]?.body).toMatchObject({ address: 'theirs:587', from: 'b@example.org' })
  })

  it('creates an object only if there still is none', async () => {
    const edit = { read: async () => null, draftOf: () => ({}), write: async (change: { headers: object }) => change }

    expect((await saveEdit({}, {}, edit)).headers).toMatchObject({ 'If-None-Match': '*' })
  })
})
