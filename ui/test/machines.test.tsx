// @vitest-environment jsdom
import { fireEvent, screen, waitFor, within } from '@testing-library/react'
import { beforeEach, describe, expect, it } from 'vitest'
import { ClientsPage } from '../src/features/clients/ClientsPage'
import { emptyMachine, enrolmentOf } from '../src/features/clients/machine'
import { zone } from '../src/text/format'
import { type Answers, drawer, openPage } from './pages'

const token = { id: 'j1', name: 'agent of db-9', uses: 1, install_command: 'BCM_JOIN=bcm1-secret sh $f' }
const client = {
  id: 'c1',
  name: 'db-9',
  origin: 'cluster',
  node: '',
  labels: {},
  placement: { managers: { sites: [], labels: {} }, storages: { sites: [], labels: {} } },
}

const open = async (url: string, used: number, answers: Answers = {}) => {
  const page = await openPage('/clients', ClientsPage, url, {
    'GET /v1/join-tokens': { items: [{ ...token, used }], total: 1 },
    'POST /v1/clients/db-9/enroll': token,
    ...answers,
  })
  return { ...page, dialog: within(await drawer()) }
}

describe('a machine', () => {
  beforeEach(() => sessionStorage.clear())

  it('is added with one command, and gets its first backup once it has joined', async () => {
    const backups: object[] = []
    const { dialog, asked, path } = await open('/clients?machine=%3F', 1, {
      'GET /v1/clients/db-9': client,
      'GET /v1/tasks': { items: [{ id: 't1', name: 'db-9', schedule: 'nightly' }], total: 1 },
      'GET /v1/backups': () => ({ items: backups, total: backups.length }),
      'POST /v1/backups': () =>
        backups.push({ id: 'b1', task: 'db-9', status: 'succeeded', stats: { files: 3, bytes: 2048 } }),
    })
    fireEvent.click(await dialog.findByRole('button', { name: 'Show command' }))
    expect(await dialog.findByText('Enter a name')).toBeInTheDocument()

    fireEvent.change(dialog.getByLabelText('Name'), { target: { value: ' db-9 ' } })
    fireEvent.click(dialog.getByRole('button', { name: 'Show command' }))
    fireEvent.click(await dialog.findByRole('button', { name: 'Start the first backup' }))
    expect(await dialog.findByText('3 files, 2.00 KiB')).toBeInTheDocument()
    expect(asked.filter(({ what }) => what.startsWith('POST'))).toMatchObject([
      { what: 'POST /v1/clients/db-9/enroll', body: { zone } },
      { what: 'POST /v1/backups', body: { task: 't1' } },
    ])

    fireEvent.click(dialog.getByRole('link', { name: 'Show the client db-9' }))
    await waitFor(() => expect(path()).toBe('/clients/db-9'))
  })

  it('of an existing client gets an agent without another task', async () => {
    const { dialog, asked } = await open('/clients?machine=db-9', 0, {
      'GET /v1/clients': { items: [client], total: 1 },
    })
    expect(await dialog.findByText(/the paths in the tasks of db-9 are paths on that machine/)).toBeInTheDocument()
    expect(screen.queryByLabelText('Name')).toBeNull()
    fireEvent.click(dialog.getByRole('button', { name: 'Show command' }))
    expect(await dialog.findByText('Waiting for it to join…')).toBeInTheDocument()
    expect(dialog.getByText(token.install_command)).toBeInTheDocument()
    expect(asked.find(({ what }) => what.startsWith('POST'))!.body).toEqual({ zone })
  })

  it.each([
    [{}, {}],
    [{ paths: '/etc' }, {}],
    [{ only: true, paths: '/etc\n\n /srv ' }, { task: { paths: ['/etc', '/srv'] } }],
    [{ schedule: 'hourly' }, { task: { schedule: 'hourly' } }],
  ])('with %j is sent as %j', (change, body) => {
    expect(enrolmentOf({ ...emptyMachine, ...change })).toEqual(body)
  })
})
