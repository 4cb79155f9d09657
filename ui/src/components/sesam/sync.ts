import type { SyncDiff, SyncFact, SyncStep } from '../../api/types'
import { count, dateTime, plural } from '../../text/format'
import type { StateLook } from '../status/states'

/** What a sync does with an object of a server. */
export type SyncAction = 'create' | 'change' | 'disable' | 'remove' | 'decide'

/** All steps with the same action. */
export interface StepGroup {
  action: SyncAction
  steps: SyncStep[]
}

const order: SyncAction[] = ['create', 'change', 'disable', 'remove', 'decide']

export const syncActions: Record<SyncAction, StateLook> = {
  create: { word: 'Create', tone: 'green', shape: 'circle' },
  change: { word: 'Change', tone: 'blue', shape: 'ring' },
  disable: { word: 'Disable', tone: 'amber', shape: 'diamond' },
  remove: { word: 'Remove', tone: 'red', shape: 'square' },
  decide: { word: 'Decide', tone: 'violet', shape: 'half' },
}

/** Groups the steps of a diff by action. A sync doesn't make those that wait for a decision. */
export function groupSteps(diff: Pick<SyncDiff, 'steps'>): StepGroup[] {
  const found = new Map<SyncAction, SyncStep[]>()
  for (const step of diff.steps) {
    const action = step.held ? 'decide' : (step.do as SyncAction)
    found.set(action, [...(found.get(action) ?? []), step])
  }
  return order.filter((action) => found.has(action)).map((action) => ({ action, steps: found.get(action)! }))
}

/** Describes a group of steps: "3 to create". */
export function actionText({ action, steps }: StepGroup): string {
  return `${count(steps.length)} to ${syncActions[action].word.toLowerCase()}`
}

/** Summarises a diff: "3 to create, 1 to disable". */
export function diffText(diff: Pick<SyncDiff, 'steps'>): string {
  const parts = groupSteps(diff).map(actionText)
  return parts.length === 0 ? 'no changes' : parts.join(', ')
}

const kinds: Record<string, string> = {
  'command-event': 'command event',
  'media-pool': 'media pool',
  user: 'user',
  group: 'group',
  'external-group': 'external group',
  credential: 'credential',
  acl: 'access list',
  client: 'client',
  task: 'task',
  schedule: 'schedule',
  datastore: 'datastore',
  result: 'result',
}

/** Returns the display name of a kind of object. */
export function kindLabel(kind: string): string {
  return kinds[kind] ?? kind
}

/** One field of an object, on the server and in the cluster. */
export interface FieldComparison {
  field: string
  found: string
  wanted: string
  differs: boolean
}

const fields = ['enabled', 'groups', 'roles', 'rights', 'comment', 'directory'] as const

/** Compares an object on the server with the cluster's. Fields that are empty on both sides are left out. */
export function compareFields(
  step: Pick<SyncStep, 'kind' | 'fields'> & { found: SyncFact | null; wanted: SyncFact | null },
): FieldComparison[] {
  return fields
    .filter((field) => field !== 'enabled' || step.kind !== 'acl')
    .map((field) => {
      const found = fieldText(step.found, field)
      const wanted = fieldText(step.wanted, field)
      return { field, found, wanted, differs: found !== wanted }
    })
    .filter(({ found, wanted }) => hasValue(found) || hasValue(wanted))
}

function hasValue(value: string): boolean {
  return value !== '–' && value !== 'none'
}

function fieldText(fact: SyncFact | null | undefined, field: (typeof fields)[number]): string {
  if (!fact) return '–'
  const value = fact[field]
  if (typeof value === 'boolean') return value ? 'yes' : 'no'
  if (value === undefined) return '–'
  if (typeof value === 'object' && !Array.isArray(value)) return directoryText(value)
  return (typeof value === 'string' ? value : value.join('\n')) || 'none'
}

/** Describes a directory connection, one setting per line. */
function directoryText(d: NonNullable<SyncFact['directory']>): string {
  const rest = { domain: d.domain, users: d.user_base, base: d.base, manager: d.manager }
  return [
    `${d.type} ${d.url}, rank ${d.rank}`,
    ...Object.entries(rest).flatMap(([name, text]) => (text ? [`${name}: ${text}`] : [])),
  ].join('\n')
}

/** Describes the last change: "17 Dec 2026, 22:22:10, by ada". Few servers report who made it. */
export function changedText(there: Pick<SyncStep, 'changed_at' | 'changed_by'>): string {
  const who = there.changed_by === 'cluster' ? 'the cluster' : (there.changed_by ?? 'an unknown user')
  return `${there.changed_at ? dateTime(there.changed_at) : 'at an unknown time'}, by ${who}`
}

/** Returns the fields of an object at one origin. */
export function fieldsAtOrigin(kind: string, facts: SyncFact | null): { field: string; value: string }[] {
  return fields
    .filter((field) => field !== 'enabled' || kind !== 'acl')
    .map((field) => ({ field, value: fieldText(facts, field) }))
}

/** Counts objects by kind: "2 users, 1 group". */
export function kindsText(paths: string[]): string {
  const found = new Map<string, number>()
  for (const path of paths) {
    const kind = kindLabel(path.replace(/\/.*$/, ''))
    found.set(kind, (found.get(kind) ?? 0) + 1)
  }
  return [...found].map(([kind, n]) => plural(n, kind)).join(', ')
}

/** Describes the number of objects that differ. */
export function driftText(n: number): string {
  return n === 0 ? 'none' : plural(n, 'object')
}
