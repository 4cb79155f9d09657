// @vitest-environment jsdom
import { readFileSync } from 'node:fs'
import { cleanup, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { beforeEach, expect, it } from 'vitest'
import { TaskDrawer } from '../src/features/tasks/TaskDrawer'
import { TaskFormDrawer } from '../src/features/tasks/TaskForm'
import { openPage } from './pages'

const plain = {
  id: 't1',
  index: 10,
  name: 'files',
  client: 'web-1',
  origin: 'cluster',
  enabled: true,
  schedule: null,
  source: { paths: ['/srv'] },
  retention: {},
  nodes: [],
  labels: {},
  priority: 0,
  retry: { attempts: 1 },
  max_runtime: '',
  max_age: '',
  bandwidth: [],
  readers: 1,
  max_reads: 0,
  pre: [],
  post: [],
}

/** For each option: the label of its input, what a person enters, its value in the API, and how the details show it. */
const options: Record<string, [label: string, entered: string, value: unknown, shown: RegExp]> = {
  labels: ['Labels', 'floor=third', { floor: 'third' }, /floor=third/],
  priority: ['Priority', '37', 37, /37/],
  retry: ['Attempts', '23', { attempts: 23 }, /up to 23/],
  max_runtime: ['Maximum runtime', '7h', '7h', /7\s?h/],
  max_age: ['Maximum backup age', '19h', '19h', /19\s?h/],
  bandwidth: ['Bandwidth (MiB/s)', '13', [{ rate: 13 << 20 }], /13.*MiB\/s/],
  readers: ['Readers', '3', 3, /Readers.*3/],
  max_reads: ['Reads at once', '41', 41, /at most 41/],
  pre: ['Pre-backup command', '/bin/prepare', ['/bin/prepare'], /\/bin\/prepare/],
  post: ['Post-backup command', '/bin/tidy', ['/bin/tidy'], /\/bin\/tidy/],
  command_timeout: ['Time limit of each command', '17m', '17m', /17\s?m/],
  command_user: ['Run commands as', 'oracle', 'oracle', /oracle/],
  drill_check: ['Check of drills', 'check-sqlite', 'check-sqlite', /check-sqlite/],
  drill_node: ['Drills run on', 'backup-2', 'backup-2', /backup-2/],
  drill_timeout: ['Time limit of the check', '43m', '43m', /43\s?m/],
}

const values = Object.fromEntries(Object.entries(options).map(([name, [, , value]]) => [name, value]))
const nothing = () => undefined

beforeEach(() => {
  cleanup()
  sessionStorage.clear()
})

it('has each option that the API takes', () => {
  const document = JSON.parse(readFileSync('../api/client/openapi.json', 'utf8'))
  const testedElsewhere = ['client', 'enabled', 'name', 'nodes', 'pool', 'retention', 'schedule', 'source']
  const onlyInCommands = ['level', 'secrets']
  const confirmations = ['allow_overlap']

  expect([...Object.keys(options), ...testedElsewhere, ...onlyInCommands, ...confirmations].sort()).toEqual(
    Object.keys(document.components.schemas.TaskInput.properties).sort(),
  )
})

it('sends each option that is entered in the form', async () => {
  const { asked } = await openPage('/', () => <TaskFormDrawer task="t1" client="" like="" onClose={nothing} />, '/', {
    'GET /v1/tasks/t1': plain,
    'GET /v1/nodes': { items: [{ id: 'n2', name: 'backup-2', roles: ['backup-manager'] }], total: 1 },
    'PATCH /v1/tasks/t1': plain,
  })

  for (const [label, value] of Object.values(options)) {
    const input = await screen.findByLabelText(label, { selector: 'input, textarea' })
    if (input.hasAttribute('readonly')) {
      fireEvent.click(input)
      const list = await waitFor(() => document.getElementById(input.getAttribute('aria-controls')!)!.parentElement!)
      fireEvent.click(await within(list).findByRole('option', { name: value, hidden: true }))
    } else {
      fireEvent.change(input, { target: { value } })
    }
  }

  fireEvent.click(screen.getByText('Save'))
  await waitFor(() => expect(asked.find(({ what }) => what.startsWith('PATCH'))?.body).toEqual(values))
})

it('shows each option in the details', async () => {
  const handlers = { onClose: nothing, onEdit: nothing, onDuplicate: nothing, onRemove: nothing }
  await openPage('/', () => <TaskDrawer task="t1" {...handlers} />, '/', {
    'GET /v1/tasks/t1': { ...plain, ...values },
  })
  await screen.findByText('Task ID')

  for (const [, , , shown] of Object.values(options)) expect(document.body.textContent).toMatch(shown)
})
