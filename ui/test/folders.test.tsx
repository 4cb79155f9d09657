// @vitest-environment jsdom
import { fireEvent, screen, waitFor, within } from '@testing-library/react'
import { beforeEach, describe, expect, it } from 'vitest'
import { coveredBy } from '../src/features/tasks/FolderPicker'
import { TasksPage } from '../src/features/tasks/TasksPage'
import { drawer, openPage } from './pages'

const entry = (path: string, more = {}) => ({
  name: path.split('/').at(-1),
  path,
  type: 'directory',
  size: 0,
  modified_at: null,
  readable: true,
  ...more,
})
const managers = { items: [{ id: 'n1', name: 'backup-1', roles: ['backup-manager'], status: 'online' }], total: 1 }
const root = {
  ...entry('/'),
  node: 'backup-1',
  total: 2000,
  items: [
    entry('/etc'),
    entry('/root', { readable: false, problem: 'permission denied' }),
    entry('/x', { path: undefined, type: 'file' }),
  ],
}

const created = {
  ...{
    id: 't1',
    name: 'new',
    client: 'web-1',
    origin: 'cluster',
    enabled: true,
    schedule: null,
    source: { paths: ['/etc'] },
    retention: {},
    nodes: [],
  },
  ...{ priority: 0, retry: { attempts: 1 }, max_runtime: '', max_age: '', bandwidth: [], pre: [], post: [] },
}

const open = async (url = '/tasks?edit=%3F', agent = 'web-1') => {
  const page = await openPage('/tasks', TasksPage, url, {
    'GET /v1/nodes': managers,
    'GET /v1/nodes/backup-1/files': root,
    'GET /v1/clients/web-1/folder': root,
    'GET /v1/clients': { items: [{ id: 'c1', name: 'web-1' }], total: 1 },
    'GET /v1/clients/web-1': { id: 'c1', name: 'web-1', node: agent },
    'POST /v1/tasks': created,
    'GET /v1/tasks/web-1-etc': { ...created, source: { paths: ['/srv/data'] } },
    'GET /v1/tasks/t1': { ...created, source: { paths: ['/srv/data'] } },
    'GET /v1/tasks/new': created,
  })
  const form = within(await drawer())
  const choose = async (option: RegExp | string) => {
    fireEvent.click(await form.findByPlaceholderText('Choose a client'))
    fireEvent.click(await screen.findByRole('option', { name: option, hidden: true }))
  }
  const sent = async (what: string) => {
    await waitFor(() => expect(page.asked.map((one) => one.what)).toContain(what))
    return page.asked.find((one) => one.what === what)!.body
  }
  return { ...page, form, choose, sent }
}

describe('the form for a new task', () => {
  beforeEach(() => sessionStorage.clear())

  it('asks for the client first, and then shows its folders', async () => {
    const { form, choose, sent, asked } = await open()
    expect(form.queryByLabelText('Paths')).toBeNull()
    await choose('web-1')
    fireEvent.click(await form.findByRole('checkbox', { name: 'Back up etc' }))
    expect(form.getByLabelText('Paths')).toHaveValue('/etc')
    expect(form.getByRole('checkbox', { name: 'Back up root' })).toBeDisabled()
    expect(form.getByRole('checkbox', { name: 'Back up x' })).toBeDisabled()
    expect(form.getByRole('checkbox', { name: 'Back up all of /' })).not.toBeChecked()
    expect(form.getByText('permission denied')).toBeInTheDocument()
    expect(form.getByText(/3 of 2,000 entries/)).toBeInTheDocument()
    fireEvent.click(form.getByRole('button', { name: 'Create task' }))
    expect(await sent('POST /v1/tasks')).toMatchObject({
      name: 'web-1-etc',
      client: 'web-1',
      schedule: 'nightly',
      source: { paths: ['/etc'] },
      retention: { daily: 14 },
    })
    expect(await sent('POST /v1/schedules')).toMatchObject({ name: 'nightly', standard: true })
    expect(await sent('POST /v1/backups')).toEqual({ task: 't1' })
    expect(asked.some((one) => one.what === 'POST /v1/clients')).toBe(false)
  })

  it('shows the folders of a backup manager only on request, and says whose they are', async () => {
    const { form } = await open('/tasks?edit=%3F&of=web-1', '')
    const show = await form.findByRole('button', { name: 'Show the folders of backup-1' })
    expect(form.queryByRole('region', { name: 'Folders' })).toBeNull()

    fireEvent.click(show)
    expect(await form.findByText('Folders of backup-1')).toBeInTheDocument()
    expect(form.getByRole('checkbox', { name: 'Back up etc' })).not.toBeChecked()
    expect(form.queryByRole('checkbox', { name: 'Back up all of /' })).toBeNull()
    expect(form.getByLabelText('Paths')).toHaveValue('')
  })

  it('begins with the client that a link names', async () => {
    const { form, sent } = await open('/tasks?edit=%3F&of=web-1')
    fireEvent.click(await form.findByRole('checkbox', { name: 'Back up etc' }))
    fireEvent.click(form.getByRole('button', { name: 'Create task' }))
    expect(await sent('POST /v1/tasks')).toMatchObject({ client: 'web-1' })
  })

  it('opens the folder of a task that is edited', async () => {
    const { form, asked } = await open('/tasks?edit=web-1-etc')
    expect(await form.findByLabelText('Paths')).toHaveValue('/srv/data')
    await waitFor(() =>
      expect(
        asked.filter(({ what }) => what === 'GET /v1/clients/web-1/folder').map(({ query }) => query.get('path')),
      ).toContain('/srv'),
    )
  })

  it('says who reads the files of a new client without an agent', async () => {
    const { form } = await open()
    fireEvent.change(await form.findByPlaceholderText('Choose a client'), { target: { value: 'db-9' } })
    fireEvent.click(await screen.findByRole('option', { name: 'db-9', hidden: true }))
    expect(await form.findByText(/reads its paths on backup-1, not on db-9/)).toBeInTheDocument()
  })

  it('protects a backup manager as a new client, and only with its own files', async () => {
    const { form, choose, sent } = await open()
    await choose(/backup-1/)
    fireEvent.click(await form.findByRole('checkbox', { name: 'Back up etc' }))
    fireEvent.click(form.getByRole('button', { name: 'Create task' }))
    expect(await sent('POST /v1/clients')).toEqual({ name: 'backup-1' })
    expect(await sent('POST /v1/tasks')).toMatchObject({
      name: 'backup-1-etc',
      client: 'backup-1',
      nodes: ['backup-1'],
    })
  })
})

it('a path is covered by a chosen folder above it', () => {
  expect(coveredBy('/srv/data', ['/srv'])).toBe('/srv')
  expect(coveredBy('/srv/data', ['/srv/'])).toBe('/srv/')
  expect(coveredBy('/srv', ['/'])).toBe('/')
  expect(coveredBy('/srvx', ['/srv'])).toBeUndefined()
  expect(coveredBy('/srv', ['/srv'])).toBeUndefined()
})
