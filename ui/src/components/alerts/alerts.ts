import type { Alert } from '../../api/types'
import { newObject } from '../page/search'
import { isRemote, refOf } from '../sesam/origin'

/** The page that shows the cause of an alert. */
export interface Target {
  page:
    | 'alerts'
    | 'nodes'
    | 'providers'
    | 'backups'
    | 'tasks'
    | 'clients'
    | 'client'
    | 'repositories'
    | 'buckets'
    | 'approvals'
    | 'sync'
    | 'cluster'
    | 'users'
    | 'groups'
    | 'settings'
    | 'backup'
    | 'notifications'
  search?: Record<string, string>
  id?: string
  /** The part of the page to scroll to. */
  hash?: string
}

/** Returns the page that shows the object of an alert. */
export function targetOf({ kind, object }: Pick<Alert, 'kind' | 'object'>): Target {
  if (kind === 'files_encrypted') return { page: 'alerts', search: { alert: `${kind}:${object.kind}:${object.id}` } }
  if (kind === 'approval_pending') return { page: 'approvals', search: { status: 'pending' } }
  if (kind === 'no_state_copies') return { page: 'settings', hash: 'state-copies' }
  if (kind === 'sync_conflict') return { page: 'sync' }
  if (kind.startsWith('sync_')) return { page: 'sync', search: { server: object.name } }
  if (kind === 'single_manager' || kind === 'no_failure_tolerance') return { page: 'nodes', search: { add: 'node' } }
  if (kind === 'server_backlog') return { page: 'clients', search: { origin: object.name, sort: 'status' } }
  if (isRemote(object)) return pageOf(object) // the forms are for the cluster's own objects
  if (kind === 'client_not_joined') return { page: 'clients', search: { machine: object.name } }
  if (kind === 'client_without_task') return { page: 'tasks', search: { edit: newObject, of: object.name } }
  if (['task_without_schedule', 'task_without_node', 'source_missing'].includes(kind)) {
    return { page: 'tasks', search: { edit: object.name } }
  }
  return pageOf(object)
}

/** Returns the page that shows an object. */
export function pageOf(object: Alert['object']): Target {
  switch (object.kind) {
    case 'nodes':
      return { page: 'nodes', search: { node: object.name } }
    case 'tasks':
      return { page: 'tasks', search: { task: object.id } } // names don't identify the tasks of SEP sesam servers
    case 'clients':
      return { page: 'client', id: refOf(object) }
    case 'repositories':
      return { page: 'repositories', search: { repository: refOf(object) } }
    case 'buckets':
      return { page: 'buckets', search: { bucket: object.id } }
    case 'providers':
      return { page: 'providers' }
    case 'receivers':
      return { page: 'notifications' }
    case 'backups':
      return { page: 'backup', id: object.id }
    default:
      return { page: 'cluster' }
  }
}

/** Labels of the links to pages where the next step of an alert can be done, by kind of alert. */
const stepLabels: Record<string, string> = {
  approval_pending: 'Decide',
  files_encrypted: 'Bring the files back',
  sync_conflict: 'Decide',
  sync_drift: 'Decide',
  single_manager: 'Add managers',
  no_failure_tolerance: 'Add managers',
  client_not_joined: 'Enrol again',
  client_without_task: 'Create task',
  task_without_schedule: 'Change task',
  task_without_node: 'Change task',
  source_missing: 'Change task',
  no_state_copies: 'Set passphrase',
}

/** Returns the label of the link to the target of an alert. */
export function stepLabel({ kind, object }: Pick<Alert, 'kind' | 'object'>): string {
  return stepLabels[kind] ?? (object.kind === 'cluster' ? 'Show cluster' : `Show ${object.name}`)
}

/** Returns the readable name of an alert kind: "Node offline" for "node_offline". */
export function alertKind(kind: string): string {
  return kind.replaceAll('_', ' ').replace(/^./, (first) => first.toUpperCase())
}
