import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import { timeout, until } from './lib.mjs'

/** Client for the API of a grid started by bcm dev. */
export class Grid {
  constructor(dev, dead) {
    this.managers = dev.managers
    this.nodes = dev.nodes
    this.sesam = dev.sesam ?? []
    this.admin = dev.admin
    this.members = [...dev.managers, ...dev.nodes]
    this.ca = readFileSync(dev.ca)
    this.dead = dead
  }

  /**
   * Sends a request to a manager, by default to the first one that is running.
   * @param {string} method
   * @param {string} path
   * @param {object} [body]
   */
  ask(method, path, body, manager = this.managers.find((m) => !this.dead.has(m.name))) {
    const headers = { Authorization: `Bearer ${this.admin.token}`, ...(body && { 'Content-Type': 'application/json' }) }
    return new Promise((resolve, reject) => {
      const call = request(manager.url + path, { method, headers, ca: this.ca, timeout }, (answer) => {
        let text = ''
        answer.setEncoding('utf8')
        answer.on('data', (chunk) => (text += chunk))
        answer.on('end', () => {
          if (answer.statusCode >= 400) return reject(new Error(`${method} ${path}: ${answer.statusCode} ${text}`))
          resolve(text === '' ? undefined : JSON.parse(text))
        })
      })
      call.on('error', reject)
      call.on('timeout', () => call.destroy(new Error(`${method} ${path}: no answer`)))
      call.end(body && JSON.stringify(body))
    })
  }

  /** Removes all SEP sesam servers, so that the tests can add them. */
  async withoutServers() {
    const { items } = await this.ask('GET', '/v1/nodes?role=sesam-server')
    for (const node of items.filter((n) => n.server)) await this.ask('DELETE', `/v1/nodes/${node.id}?force=true`)
  }

  async leaderName() {
    return (await until('there is a leader', async () => (await this.ask('GET', '/v1/cluster')).leader)) || ''
  }

  async leader() {
    const name = await this.leaderName()
    return this.managers.find((manager) => manager.name === name)
  }

  /** Returns a manager that is not the leader, so that its page survives the loss of the leader. */
  async follower() {
    const name = await this.leaderName()
    return this.managers.find((manager) => manager.name !== name)
  }
}
