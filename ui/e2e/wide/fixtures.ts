import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Grid } from '../grid.mjs'
import { until } from '../lib.mjs'
import { known } from './fill.ts'

type Row = { id: string; name: string } & Record<string, unknown>

const functions = join(import.meta.dirname, '../../../internal/test/testenv/workloads/functions.sh')

/** Runs a script with the functions that start and stop PostgreSQL. */
export const shell = (cwd: string, script: string) =>
  execFileSync('bash', ['-c', `. '${functions}'; ${script}`], { cwd })

export async function listAll(grid: Grid, path: string): Promise<Row[]> {
  return (await grid.ask('GET', `${path}${path.includes('?') ? '&' : '?'}limit=1000&consistent`)).items
}

export async function backUp(grid: Grid, tasks: string[]) {
  for (const task of tasks) await grid.ask('POST', '/v1/backups', { task })
  const isIdle = async () => (await listAll(grid, '/v1/backups?origin=cluster')).every(({ finished_at }) => finished_at)
  await until('the backups have ended', isIdle, 300_000)
}

/** Creates an object of each kind. Their names begin with "aa-", by which the walk knows them. */
export async function createFixtures(grid: Grid, dir: string) {
  const create = (noun: string, body: object) => grid.ask('POST', `/v1/${noun}`, body)

  chmodSync(dir, 0o777)
  mkdirSync(known.folder)
  writeFileSync(join(known.folder, 'letter.txt'), 'Dear reader\n')
  shell(dir, 'new_server db --wal-segsize 1; add_rows 2')

  await create('users', { name: 'walker', password: known.password, groups: ['Superusers'], servers: [] })
  await create('groups', { name: 'aa-group', rights: ['backups:read'] })
  await create('users', { name: 'aa-user', password: known.password, groups: ['Operators'] })
  await create('schedules', { name: 'aa-schedule', cron: '0 3 1 1 *' })
  await create('clients', { name: 'aa-client' })
  await create('clients', { name: 'aa-database' })
  await create('tasks', {
    name: 'aa-files',
    client: 'aa-client',
    schedule: 'aa-schedule',
    source: { paths: [known.folder] },
  })
  await create('tasks', { name: 'aa-postgres', client: 'aa-database', source: { postgres: `host=${dir} user=bcm` } })
  await create('receivers', { name: 'aa-receiver', type: 'webhook', url: known.webhook })
  await backUp(grid, ['aa-postgres', 'aa-files'])

  await grid.ask('DELETE', '/v1/nodes/sesam-4?force') // the form that adds a server takes this one
  for (const server of ['sesam-1', 'sesam-2'])
    await grid.ask('PATCH', `/v1/nodes/${server}`, { cluster_mode: 'managed' })
}

/** Gives a simulated server a certificate that the grid doesn't trust yet. */
function renewCertificate(grid: Grid) {
  const files = join(known.serverFolder, 'ini/ssl/sesam.https')
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-keyout', `${files}.key`]
  execFileSync('openssl', ['req', '-x509', '-subj', '/CN=sesam-1', ...key, '-out', `${files}.crt`], { stdio: 'pipe' })
  process.kill(grid.sesam[0].pid, 'SIGHUP')
}

/** Takes back the changes after which a form is no longer offered, and prepares what the given form needs. */
export async function resetFixtures(grid: Grid, form = '') {
  if (form === 'certificate') renewCertificate(grid)

  const undo = (method: string, path: string, body?: object) => grid.ask(method, `/v1/${path}`, body)

  for (const { id, paused } of await listAll(grid, '/v1/schedules?origin=cluster'))
    if (paused) await undo('PATCH', `schedules/${id}`, { paused: false })
  for (const { id, hold } of await listAll(grid, '/v1/backups?origin=cluster'))
    if (hold) await undo('PATCH', `backups/${id}`, { hold: {} })
  for (const { id, silence } of (await undo('GET', 'alerts')).items)
    if (silence) await undo('DELETE', `alerts/${id}/silence`)

  for (const { id, name, mode, cluster_mode } of await listAll(grid, '/v1/nodes')) {
    if (name.startsWith('new-')) await undo('DELETE', `nodes/${id}?force`)
    else if (mode !== 'active') await undo('PATCH', `nodes/${id}`, { mode: 'active' })
    else if (name === 'sesam-3' && cluster_mode === 'managed')
      await undo('PATCH', `nodes/${id}`, { cluster_mode: 'standalone' })
  }
}
