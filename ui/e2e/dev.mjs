import { spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

/** The folder with bcm and sesamsim. */
export const programs = process.env.BCM_TEST_PROGRAMS ?? join(import.meta.dirname, '../../bin')

/**
 * Starts a grid with `bcm dev`. Returns the content of its dev.json, its folder, and a function that stops it.
 * onExit gets the name of each node whose process ends before that, and the end of its log.
 */
export async function startDev(onExit, ...flags) {
  const dir = mkdtempSync(join(tmpdir(), 'bcm-grid-'))
  const host = `127.${randomInt(1, 255)}.${randomInt(1, 255)}.${randomInt(1, 255)}`
  const args = ['dev', '--data-dir', dir, '--host', host, '--api-port', '0', ...flags]
  const dev = spawn(join(programs, 'bcm'), args, { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = new Promise((resolve) => dev.once('exit', resolve))
  process.once('exit', () => dev.kill())

  await new Promise((resolve, reject) => {
    ended.then((code) => reject(new Error(`bcm dev ended with ${code}`)))

    createInterface(dev.stdout).on('line', (line) => {
      if (line.includes('the grid is healthy')) resolve()

      const name = /^(\S+) \(pid \d+\): /.exec(line)?.[1]
      if (name) onExit(name, `${line}\n${logEnd(join(dir, name, 'log'))}`)
    })
  })

  async function stop() {
    dev.kill()
    await ended
    rmSync(dir, { recursive: true, force: true })
  }

  return { file: JSON.parse(readFileSync(join(dir, 'dev.json'), 'utf8')), dir, stop }
}

/** Returns the first lines of the panic in a log, or else its last lines. */
function logEnd(path) {
  const lines = readFileSync(path, 'utf8').trim().split('\n')
  const panic = lines.findIndex((line) => /^(panic|fatal error): /.test(line))

  return (panic < 0 ? lines.slice(-15) : lines.slice(panic, panic + 15)).join('\n')
}
