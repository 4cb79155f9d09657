import { execFile, spawn, spawnSync } from 'node:child_process'
import { randomInt, randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { programs } from './dev.mjs'
import { until } from './lib.mjs'

/** Whether the S3 server of these tests is installed. */
export const hasMinio = !spawnSync('minio', ['--version']).error

/** Starts a program that can't outlive the tests. Returns a function that stops it. */
export function start(program, args, env, onOutput = () => {}) {
  const child = spawn(program, args, { env: { PATH: process.env.PATH, ...env } })
  const ended = new Promise((resolve) => child.once('exit', resolve))
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => onOutput(String(data)))
  process.once('exit', () => child.kill('SIGKILL'))

  return () => child.kill('SIGKILL') && ended
}

/** A storage in a bucket with object lock, on a MinIO of its own. */
export class BucketStorage {
  name = 'cloud-1'
  dir = mkdtempSync(join(tmpdir(), 'bcm-e2e-bucket-'))
  #host = `127.${randomInt(1, 255)}.${randomInt(1, 255)}.${randomInt(1, 255)}`
  #secret = randomUUID()

  async start(grid) {
    await this.#startMinio()
    writeFileSync(join(this.dir, 'secret'), this.#secret, { mode: 0o600 })

    const bucket = {
      endpoint: this.endpoint,
      allow_http: true,
      name: 'vault',
      prefix: 'bcm/',
      access_key: 'tester',
      secret_key_file: join(this.dir, 'secret'),
      lock: 'compliance',
      lock_for: '30d',
      prices: { currency: 'USD', storage: 23, download: 90, writes: 0.005, reads: 0.0004 },
    }

    const { command } = await grid.ask('POST', '/v1/join-tokens', { roles: ['backup-storage'] })
    const settings = {
      name: this.name,
      site: 'cloud',
      roles: ['backup-storage'],
      data_dir: join(this.dir, 'agent'),
      join: /--join (\S+)/.exec(command)[1].split(','),
      listen: { storage: `${this.#host}:0` },
      advertise_host: this.#host,
      storage: { bucket, reserve: 1 },
    }

    const file = join(this.dir, 'agent.yaml')
    writeFileSync(file, JSON.stringify(settings), { mode: 0o600 })

    let log = ''
    this.stopAgent = start(join(programs, 'bcm'), ['agent', '--config', file], {}, (text) => (log += text))

    const isOwner = async () => (await grid.ask('GET', '/v1/buckets?status=ok')).total > 0
    await until('the storage owns its bucket', isOwner).catch((error) => {
      throw new Error(`${error.message}\n${log}`)
    })
  }

  async #startMinio() {
    const env = {
      HOME: this.dir,
      MINIO_ROOT_USER: 'tester',
      MINIO_ROOT_PASSWORD: this.#secret,
      MINIO_BROWSER: 'off',
      MINIO_UPDATE: 'off',
      MINIO_CALLHOME_ENABLE: 'off',
      MINIO_CI_CD: 'on',
    }

    let log = ''
    const args = ['server', '--address', `${this.#host}:0`, join(this.dir, 'minio')]
    this.stopMinio = start('minio', args, env, (text) => (log += text))
    this.endpoint = await until('MinIO listens', () => /API: (http:\S+)\s/.exec(log)?.[1])

    await promisify(execFile)('curl', [
      ...['--fail', '--silent', '--show-error', '--noproxy', '*', '--retry', '5', '--request', 'PUT'],
      ...['--aws-sigv4', 'aws:amz:us-east-1:s3', '--user', `tester:${this.#secret}`],
      ...['--header', 'x-amz-bucket-object-lock-enabled: true', `${this.endpoint}/vault`],
    ])
  }

  async stop() {
    await this.stopAgent?.()
    await this.stopMinio?.()
    rmSync(this.dir, { recursive: true, force: true })
  }
}
