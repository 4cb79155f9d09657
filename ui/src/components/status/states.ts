import type { Backup, Node } from '../../api/types'
import { capitalise } from '../../text/format'
import { isRemote } from '../sesam/origin'

/** The shape of a state, for users who can't distinguish its colour. */
export type Shape = 'circle' | 'diamond' | 'square' | 'ring' | 'half' | 'hollow'

/** The colour of a state. Each one has -soft and -text variants in tokens.css. */
export type Tone = 'green' | 'amber' | 'red' | 'blue' | 'violet' | 'grey'

/** Name and appearance of a state. */
export interface StateLook {
  word: string
  tone: Tone
  shape: Shape
}

const state = (word: string, tone: Tone, shape: Shape): StateLook => ({ word, tone, shape })

/** States of a node. Draining is a mode, but is shown like a state. */
export const nodeStates = {
  offline: state('Offline', 'red', 'square'),
  degraded: state('Degraded', 'amber', 'diamond'),
  disputed: state('Disputed', 'amber', 'half'),
  draining: state('Draining', 'violet', 'half'),
  joining: state('Joining', 'blue', 'ring'),
  left: state('Left', 'grey', 'hollow'),
  disabled: state('Disabled', 'grey', 'square'),
  removed: state('Removed', 'grey', 'hollow'),
  unknown: state('Unknown', 'grey', 'ring'),
  online: state('Online', 'green', 'circle'),
} satisfies Record<string, StateLook>

type NodeState = Pick<Node, 'status' | 'mode' | 'disputed' | 'removable'>

/** Returns the state of a node. An online node may be shown as disputed or draining, and its removable disk as away. */
export function nodeLook({ status, mode, disputed, removable }: NodeState): StateLook {
  if (status !== 'online') return lookOf(nodeStates, status)
  if (disputed) return nodeStates.disputed
  if (removable?.state === 'away') return state('Away', 'grey', 'hollow')
  if (removable?.state === 'unusable') return state('Unusable', 'red', 'square')
  return mode === 'draining' ? nodeStates.draining : nodeStates.online
}

/** States of backups, restores and other jobs. */
export const runStates = {
  failed: state('Failed', 'red', 'square'),
  interrupted: state('Interrupted', 'amber', 'diamond'),
  warning: state('Warnings', 'amber', 'diamond'),
  running: state('Running', 'blue', 'ring'),
  assigned: state('Assigned', 'blue', 'ring'),
  queued: state('Queued', 'grey', 'circle'),
  succeeded: state('Succeeded', 'green', 'circle'),
  cancelled: state('Cancelled', 'grey', 'hollow'),
  deleted: state('Deleted', 'grey', 'hollow'),
} satisfies Record<string, StateLook>

/** States of a client's move between servers, the worst first. */
export const moveStates = {
  failed: runStates.failed,
  waiting: state('Waiting', 'amber', 'diamond'),
  running: runStates.running,
  moved: state('Moved', 'violet', 'half'),
  done: state('Done', 'green', 'circle'),
} satisfies Record<string, StateLook>

/** Returns the name of a condition or a flag of backups for people. */
export function conditionWord(name: string): string {
  return capitalise(name.replaceAll('_', ' '))
}

/** Returns the state of a backup: the worst part of its condition, or else the state of its run. */
export function backupLook(
  backup: Pick<Backup, 'status' | 'condition' | 'flags' | 'usable'> & Partial<Backup>,
): StateLook {
  const { status, condition, flags = [], usable } = backup
  if (condition && condition !== 'intact' && condition !== 'unchecked')
    return state(conditionWord(condition), 'red', 'square')

  const word = conditionWord(flags.join(', '))
  if (flags.length > 0) return usable ? state(word, 'amber', 'diamond') : state(word, 'red', 'square')
  if (backup.anomaly && isRemote(backup)) return state('Suspicious', 'amber', 'diamond')
  return condition === 'unchecked' ? state('Unchecked', 'grey', 'ring') : lookOf(runStates, status)
}

/** States of users, tasks and schedules. */
export const switchStates = {
  enabled: state('Enabled', 'green', 'circle'),
  paused: state('Paused', 'violet', 'half'),
  disabled: state('Disabled', 'grey', 'hollow'),
} satisfies Record<string, StateLook>

export const approvalStates = {
  pending: state('Pending', 'amber', 'half'),
  granted: state('Granted', 'green', 'circle'),
  denied: state('Denied', 'red', 'square'),
  expired: state('Expired', 'grey', 'hollow'),
} satisfies Record<string, StateLook>

/** States of a repository's copy on a storage. */
export const copyStates = {
  damaged: state('Damaged', 'red', 'square'),
  gone: state('Storage removed', 'red', 'square'),
  offline: state('Offline', 'red', 'square'),
  lost: state('Backups lost', 'red', 'square'),
  few_copies: state('Too few copies', 'amber', 'diamond'),
  partly_offline: state('Partly offline', 'amber', 'diamond'),
  ahead: state('Ahead of the primary', 'amber', 'diamond'),
  behind: state('Behind', 'amber', 'diamond'),
  empty: state('Empty', 'amber', 'diamond'),
  copying: state('Copying', 'blue', 'ring'),
  written: state('Primary', 'green', 'circle'),
  whole: state('Complete', 'green', 'circle'),
  unused: state('Unused', 'grey', 'hollow'),
} satisfies Record<string, StateLook>

/** States of a bucket. */
export const bucketStates = {
  tampered: state('Tampered with', 'red', 'square'),
  no_storage: state('No storage', 'red', 'square'),
  offline: state('Storage offline', 'red', 'square'),
  unreachable: state('Unreachable', 'red', 'square'),
  check_failed: state('Check failed', 'red', 'square'),
  locks_ending: state('Locks ending', 'amber', 'diamond'),
  locks_weakened: state('Locks weakened', 'amber', 'diamond'),
  unused: state('Unused', 'grey', 'hollow'),
  ok: state('Healthy', 'green', 'circle'),
} satisfies Record<string, StateLook>

/** Sync states of SEP sesam servers. */
export const syncStates = {
  failing: state('Failing', 'red', 'square'),
  unreachable: state('Unreachable', 'red', 'square'),
  drift: state('Drifted', 'amber', 'diamond'),
  waiting: state('Passwords missing', 'amber', 'diamond'),
  partial: state('Partly synced', 'amber', 'half'),
  syncing: state('Syncing', 'blue', 'ring'),
  'in-step': state('In sync', 'green', 'circle'),
  disabled: state('Disabled', 'grey', 'hollow'),
  standalone: state('Standalone', 'grey', 'hollow'),
} satisfies Record<string, StateLook>

/** States of users and groups on SEP sesam servers. */
export const accountStates = {
  differs: state('Differs', 'amber', 'diamond'),
  missing: state('Missing', 'amber', 'diamond'),
  unknown: state('Unknown', 'amber', 'half'),
  waiting: state('Password pending', 'amber', 'half'),
  synced: state('Linked', 'green', 'circle'),
  linked: state('Linked, not synced', 'grey', 'half'),
  unlinked: state('Not linked', 'grey', 'hollow'),
  local: state('Server’s own', 'grey', 'circle'),
} satisfies Record<string, StateLook>

/** States of datastores of SEP sesam servers. */
export const datastoreStates = {
  nearly_full: state('Nearly full', 'red', 'square'),
  ok: state('Has room', 'green', 'circle'),
} satisfies Record<string, StateLook>

/** Severities of alerts. */
export const alertStates = {
  critical: state('Critical', 'red', 'square'),
  warning: state('Warning', 'amber', 'diamond'),
  notice: state('Notice', 'blue', 'ring'),
} satisfies Record<string, StateLook>

/** How well clients are protected, worst first. */
export const protectionStates = {
  unprotected: state('Not protected', 'red', 'square'),
  overdue: state('Overdue', 'red', 'square'),
  at_risk: state('At risk', 'amber', 'diamond'),
  unscheduled: state('No schedule', 'amber', 'half'),
  new: state('New', 'blue', 'ring'),
  retired: state('Retired', 'grey', 'ring'),
  protected: state('Protected', 'green', 'circle'),
} satisfies Record<string, StateLook>

/** Whether a protection status needs no action. */
export function isFine(status: string): boolean {
  return ['protected', 'retired', 'new'].includes(status)
}

/** States of a notification's delivery. */
export const deliveryStates = {
  failed: state('Failed', 'red', 'square'),
  queued: state('Waiting', 'amber', 'half'),
  delivered: state('Delivered', 'green', 'circle'),
  withdrawn: state('Not needed', 'grey', 'hollow'),
} satisfies Record<string, StateLook>

/** Results of audited actions. */
export const resultStates = {
  ok: state('Done', 'green', 'circle'),
  refused: state('Refused', 'red', 'square'),
} satisfies Record<string, StateLook>

/** States of managers. */
export const memberStates = {
  away: state('Unreachable', 'red', 'square'),
  leader: state('Leader', 'green', 'circle'),
  follower: state('Follower', 'green', 'circle'),
  spare: state('Spare', 'green', 'ring'),
  unhealthy: state('Unhealthy', 'red', 'square'),
} satisfies Record<string, StateLook>

export const certificateStates = {
  installing: state('Installing', 'blue', 'ring'),
  failed: state('Failed', 'red', 'square'),
  ended: state('Expired', 'red', 'square'),
  ends: state('Expires soon', 'amber', 'diamond'),
  valid: state('Valid', 'green', 'circle'),
  'in-step': state('In step', 'green', 'circle'),
  own: state('Server’s own', 'grey', 'circle'),
  differs: state('Differs', 'amber', 'diamond'),
  missing: state('Missing', 'amber', 'diamond'),
  untrusted: state('Not trusted', 'red', 'square'),
  unknown: state('Unknown', 'grey', 'hollow'),
  replaced: state('Replaced', 'grey', 'hollow'),
  revoked: state('Revoked', 'grey', 'hollow'),
} satisfies Record<string, StateLook>

/** States of join tokens and API tokens. */
export const tokenStates = {
  good: state('Valid', 'green', 'circle'),
  spent: state('Used up', 'grey', 'hollow'),
  expired: state('Expired', 'grey', 'hollow'),
  revoked: state('Revoked', 'grey', 'hollow'),
} satisfies Record<string, StateLook>

const unknown = state('Unknown', 'grey', 'circle')

/** Returns the appearance of a state. States that this version does not know are shown by their API name. */
export function lookOf(states: Record<string, StateLook>, name: string | undefined): StateLook {
  if (!name) return unknown
  return Object.hasOwn(states, name) ? states[name]! : { ...unknown, word: name }
}
