import type { Alert, Backup, ClientProtection } from '../../api/types'
import { alertKind, type Target } from '../../components/alerts/alerts'
import { isRemote, refOf } from '../../components/sesam/origin'
import { isFine, lookOf, protectionStates } from '../../components/status/states'
import { plural } from '../../text/format'

/** One entry of the "Needs attention" list. */
export interface AttentionItem {
  key: string
  severity: 'bad' | 'warn' | 'info'
  title: string
  note: string
  /** The number of problems that it combines, if there are several. */
  combines?: number
  /** Start of the problem, if known. */
  at?: string | null
  to: Target
  /** The client whose next step the entry offers. */
  client?: ClientProtection
}

/** The data from which the "Needs attention" list is built. */
export interface AttentionInput {
  /** The current alerts. */
  alerts: Alert[] | undefined
  /** Recently failed backups. */
  failed: Backup[] | undefined
  /** The worst protected clients. */
  clients?: ClientProtection[]
}

const severities: Record<string, AttentionItem['severity']> = { critical: 'bad', warning: 'warn', notice: 'info' }

/** Maximum number of entries of one kind before they are combined. */
const maxSeparate = 4

/**
 * Combines alerts, clients that no alert is about, and failed backups. They are sorted by severity,
 * and then keep the order of the server. Silenced alerts are left out.
 */
export function attention({ alerts = [], failed, clients = [] }: AttentionInput): AttentionItem[] {
  const found = [
    ...alertItems(foldConsequences(alerts.filter((alert) => !alert.silence))),
    ...clientItems(clients, alerts),
    ...failedBackupItems(failed),
  ]
  return Object.values(severities).flatMap((severity) => found.filter((item) => item.severity === severity))
}

/** Counts the problems as the badge of the alerts does: a notice is none. */
export function countProblems(items: AttentionItem[]): number {
  return items.reduce((sum, { severity, combines = 1 }) => sum + (severity === 'info' ? 0 : combines), 0)
}

/** Sums up the list. It says why the badge of the alerts may show a lower number. */
export function problemsText(items: AttentionItem[], silenced: number): string {
  const problems = countProblems(items)
  const notices = items.reduce((sum, { combines = 1 }) => sum + combines, 0) - problems
  const rest = notices > 0 ? ` ${plural(notices, 'notice')}.` : ''
  if (problems === 0) return (silenced > 0 ? `${plural(silenced, 'silenced alert')}.` : 'No problems.') + rest

  const alerts = countProblems(items.filter(({ to }) => to.page === 'alerts'))
  const parts =
    alerts > 0 && alerts < problems ? `: ${plural(alerts, 'alert')} and ${problems - alerts} without an alert` : ''
  return `${plural(problems, 'problem')} ${problems === 1 ? 'needs' : 'need'} attention${parts}.${rest}`
}

/** Returns the first entries that fit into about so many pixels, and at least two. No entry is cut. */
export function fitting(items: AttentionItem[], height: number): AttentionItem[] {
  const heightOf = ({ title, note }: AttentionItem) =>
    9 + 18 * Math.ceil(title.length / 64) + 17 * Math.ceil(note.length / 74)
  let used = 0
  return items.filter((item, index) => {
    used += heightOf(item)
    return index < 2 || used <= height
  })
}

/** These alerts of a SEP sesam server count its clients. */
const alertsAboutAllClients = ['server_backlog', 'node_offline']

function clientItems(clients: ClientProtection[], alerts: Alert[]): AttentionItem[] {
  const objects = alerts.flatMap(({ object, related }) => (related ? [object, related] : [object]))
  const named = new Set(objects.map((object) => `${object.kind}/${refOf(object)}`))
  const servers = alerts.filter(({ kind }) => alertsAboutAllClients.includes(kind)).map(({ object }) => object.name)
  const hasAlert = ({ id, client, origin, tasks }: ClientProtection) =>
    servers.some((server) => server === origin) ||
    named.has(`clients/${refOf({ id, name: client })}`) ||
    tasks.some(({ id = '', task }) => named.has(`tasks/${refOf({ id, name: task })}`))

  const groups = new Map<string, ClientProtection[]>()
  for (const client of clients.filter((client) => !isFine(client.status) && !hasAlert(client))) {
    const key = isRemote(client) ? `${client.status} ${client.reason}` : client.id
    groups.set(key, [...(groups.get(key) ?? []), client])
  }
  return [...groups.values()].map(clientItem)
}

/** Returns the entry of one client, or of several clients of SEP sesam servers with the same problem. */
function clientItem(group: ClientProtection[]): AttentionItem {
  const client = group[0]!
  const { id, client: name, origin, status, reason } = client
  const { word, tone } = lookOf(protectionStates, status)
  const many = group.length > 1
  const server = group.every((other) => other.origin === origin) ? origin : undefined
  const place = isRemote(client) ? ` on ${server ?? 'several servers'}` : ''
  const search: Target['search'] = server ? { status, origin: server } : { status }

  return {
    key: id,
    severity: tone === 'red' ? 'bad' : 'warn',
    title: `${many ? 'Clients' : name}${place}: ${word.toLowerCase()}`,
    note: reason,
    to: many ? { page: 'clients', search } : { page: 'client', id: refOf({ id, name }) },
    client: many ? undefined : client,
  }
}

/** Returns only the causes. Each counts its consequences, and is critical if one of them is. */
function foldConsequences(alerts: Alert[]): Alert[] {
  const caused = alerts.filter((alert) => alert.caused_by)
  return alerts
    .filter((alert) => !alert.caused_by)
    .map((alert) => {
      const own = caused.filter((other) => other.caused_by === alert.id)
      if (own.length === 0) return alert
      return {
        ...alert,
        severity: own.some((other) => other.severity === 'critical') ? 'critical' : alert.severity,
        cause: `${alert.cause || alert.next_step} (${plural(own.length, 'consequence')})`,
      }
    })
}

function alertItems(alerts: Alert[]): AttentionItem[] {
  const kinds = new Map<string, Alert[]>()
  for (const alert of alerts) kinds.set(alert.kind, [...(kinds.get(alert.kind) ?? []), alert])
  return [...kinds.values()].flatMap((group) => {
    const [first] = group
    const severity = group.some((alert) => alert.severity === 'critical')
      ? 'bad'
      : (severities[first!.severity] ?? 'warn')
    if (group.length > maxSeparate) {
      const title = `${alertKind(first!.kind)}: ${plural(group.length, 'alert')}`
      return [
        {
          key: first!.kind,
          severity,
          title,
          note: `${first!.object.name}: ${first!.cause || first!.next_step} (${group.length - 1} more)`,
          combines: group.length,
          to: { page: 'alerts', search: { kind: first!.kind } },
        } as AttentionItem,
      ]
    }
    return group.map((alert): AttentionItem => {
      const to: Target = { page: 'alerts', search: { alert: alert.id } }
      return {
        key: alert.id,
        severity: severities[alert.severity] ?? 'warn',
        title: alert.harm,
        note: alert.cause || alert.next_step,
        at: alert.since,
        to,
      }
    })
  })
}

/** Lists the failed backups without a task. A task has an alert until a later backup repairs the failure. */
function failedBackupItems(failed: Backup[] = []): AttentionItem[] {
  const items = failed.filter((backup) => !backup.task)
  if (items.length > maxSeparate) {
    const causes = new Set(items.map((backup) => backup.error ?? ''))
    const [cause] = causes
    return [
      {
        key: 'failed',
        severity: 'warn',
        title: `${plural(items.length, 'backup')} without a task failed in the last 24 hours`,
        note: causes.size === 1 && cause ? `Cause: ${cause}` : 'Several causes',
        combines: items.length,
        at: items[0]!.finished_at,
        to: { page: 'backups', search: { status: 'failed' } },
      },
    ]
  }
  return items.map((backup) => ({
    key: backup.id,
    severity: 'warn',
    title: `Backup of ${backup.client} failed`,
    note: backup.error || 'No cause reported',
    at: backup.finished_at,
    to: { page: 'backup', id: backup.id },
  }))
}
