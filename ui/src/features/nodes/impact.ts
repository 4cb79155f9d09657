import type { Impact, Node, Schemas } from '../../api/types'
import { plural } from '../../text/format'

/** One consequence of a node failure. */
export interface Consequence {
  severity: 'bad' | 'warn' | 'info'
  text: string
  names: string[]
}

function serverConsequences({ clients, savesets, unstopped, deleted }: Schemas['ServerImpact']): Consequence[] {
  const all = clients.map(({ name }) => name)
  const lost = clients.filter((client) => client.lost).map(({ name }) => name)
  const obstacles = clients.flatMap(({ name, blockers }) =>
    blockers.map((text) => ({ name, text: text.replace(/ with --pool .*/, ' for the move') })),
  )
  const stuck = [...Map.groupBy(obstacles, ({ text }) => text)].map(([text, group]) => ({
    severity: 'info' as const,
    text: `${plural(group.length, 'client')} can’t move at present: ${text}`,
    names: group.map(({ name }) => name),
  }))
  const some = (n: number, severity: Consequence['severity'], text: string, names: string[] = []) =>
    n > 0 ? [{ severity, text, names }] : []

  return [
    ...some(lost.length, 'bad', `Only the cluster has all definitions of ${plural(lost.length, 'client')}`, lost),
    ...some(unstopped, 'warn', `The old tasks of ${plural(unstopped, 'moved client')} are not stopped yet`),
    ...some(all.length, 'info', `It is responsible for ${plural(all.length, 'client')}`, all),
    ...stuck,
    ...some(savesets, 'info', `No other server can restore its ${plural(savesets, 'recent saveset')} or older ones`),
    ...some(deleted.length, 'info', `The cluster keeps ${plural(deleted.length, 'deleted definition')}`, deleted),
  ]
}

/** Returns the consequences of a node failure, the most severe first. */
export function consequences(impact: Impact): Consequence[] {
  const found = impact.server ? serverConsequences(impact.server) : []
  const add = (severity: Consequence['severity'], names: string[], text: string) =>
    names.length > 0 && found.push({ severity, text, names })
  if (impact.only_voter)
    found.push({ severity: 'bad', text: 'The cluster stops: this is the only manager with a vote', names: [] })
  else if (impact.needed_for_majority)
    found.push({ severity: 'bad', text: 'The cluster stops: the other managers are no majority', names: [] })
  const only = [...new Set(impact.only_copies.flatMap((copy) => copy.clients))]
  const clients = plural(only.length, 'client')
  if (impact.bucket) add('warn', only, `The data of ${clients} waits in bucket ${impact.bucket} for another storage`)
  else add('bad', only, `Permanent data loss: only this node has some backups of ${clients}`)
  const weakened = (impact.losing_copy ?? []).filter((client) => !only.includes(client))
  add('warn', weakened, `No other storage can take over the copy of ${plural(weakened.length, 'client')}`)
  add('bad', impact.without_runner, `No other node can back up ${plural(impact.without_runner.length, 'client')}`)
  add('bad', impact.servers, `${plural(impact.servers.length, 'SEP sesam server')} can’t be reached without this node`)
  add(
    'warn',
    impact.waiting,
    `Backups of ${plural(impact.waiting.length, 'client')} wait for this node, or for another complete copy`,
  )
  if (impact.transfers && impact.transfers.count !== 0) {
    const names = [...new Set(impact.transfers.groups.map((group) => group.server).filter(Boolean))]
    found.push({ severity: 'warn', text: `SEP sesam servers lose ${impact.transfers.summary}`, names })
  }
  const drilled = impact.drill_tasks ?? []
  add('warn', drilled, `The drills of ${plural(drilled.length, 'task')} wait for this node`)
  add(
    'info',
    impact.backups,
    `${plural(impact.backups.length, 'running backup')} ` +
      `${impact.backups.length === 1 ? 'stops and is' : 'stop and are'} retried`,
  )
  add(
    'info',
    impact.jobs,
    `${plural(impact.jobs.length, 'running job')} ${impact.jobs.length === 1 ? 'stops' : 'stop'}`,
  )
  return found
}

/** Returns each reason for which the manager removes a node only by force. The user must accept them one by one. */
export function removalRisks(node: Node, impact: Impact | undefined): string[] {
  if (node.server) return node.cluster_mode === 'managed' ? ['the server still says that the cluster manages it'] : []

  const isRunning = ['online', 'degraded'].includes(node.status)
  const copies = impact?.only_copies.map(({ repository }) => repository) ?? []
  const risks = [
    isRunning && 'it is still running',
    !impact && 'it may have the only complete copy of some data',
    copies.length > 0 && `it has the only complete copy of ${copies.join(', ')}`,
    impact?.servers.length && `it is the only connection to ${impact.servers.join(', ')}`,
  ]

  return risks.filter((risk) => typeof risk === 'string')
}
