import type { Task, TaskInput } from '../../api/types'
import type { FieldTexts } from '../../components/form/ConflictQuestion'
import { readersDraft, readersOf } from '../../components/runs/readers'
import { apiDuration, parseDuration, shortDuration } from '../../text/durations'
import { limitOf, limitText, mebibyte } from '../../text/format'
import { changedFields, labelLines, labelsOf, lines } from '../../text/lines'
import { logText, type RuleName, retentionDraft, retentionOf } from '../../text/retention'
import { type Workload, workloadOf, workloads } from '../../text/source'

/** The form fields of a task. */
export interface Draft {
  /** "" for a name that is derived from the source. */
  name: string
  client: string
  /** key=value, one per line. */
  labels: string
  /** Whether the client is created with the task. */
  new_client: boolean
  kind: 'paths' | 'command' | Workload
  /** One per line, like the other lists. */
  paths: string
  exclude: string
  one_file_system: boolean
  exclude_snapshots: boolean
  /** The original location of each path, one per line, for paths that are read from a snapshot. */
  as: string
  command: string
  /** Whether the command is a shell script. */
  shell: boolean
  file: string
  postgres: string
  slot: string
  keep_log: string
  disk: string
  vm: string
  track_changes: boolean
  schedule: string
  retention: Record<RuleName, string>
  nodes: string[]
  priority: string
  attempts: string
  pause: string
  max_runtime: string
  max_age: string
  /** MiB per second; "" for no limit. */
  rate: string
  /** A number or "auto"; "" for one reader. */
  readers: string
  /** "" for automatic. */
  max_reads: string
  pre: string
  post: string
  command_user: string
  command_timeout: string
  drill_check: string
  drill_node: string
  drill_timeout: string
  /** Whether the first backup starts when the task is created. */
  run: boolean
}

export const emptyDraft: Draft = {
  name: '',
  client: '',
  labels: '',
  new_client: false,
  kind: 'paths',
  paths: '',
  exclude: '',
  one_file_system: false,
  exclude_snapshots: false,
  as: '',
  command: '',
  shell: false,
  file: '',
  postgres: '',
  slot: '',
  keep_log: '7d',
  disk: '',
  vm: '',
  track_changes: false,
  schedule: 'nightly',
  retention: retentionDraft({ daily: 14, weekly: 8, monthly: 12 }),
  nodes: [],
  priority: '0',
  attempts: '',
  pause: '',
  max_runtime: '',
  max_age: '',
  rate: '',
  readers: '',
  max_reads: '',
  pre: '',
  post: '',
  command_user: '',
  command_timeout: '',
  drill_check: '',
  drill_node: '',
  drill_timeout: '',
  run: true,
}

/** Converts a task to form fields. */
export function draftOf(task: Task): Draft {
  const { source, retry, bandwidth } = task
  const constantRate = bandwidth.length === 1 && !bandwidth[0]!.from ? bandwidth[0]!.rate : 0
  return {
    name: task.name,
    client: task.client,
    labels: labelLines(task.labels),
    new_client: false,
    kind: (source.command ?? []).length > 0 ? 'command' : (workloadOf(source) ?? 'paths'),
    paths: (source.paths ?? []).join('\n'),
    exclude: (source.exclude ?? []).join('\n'),
    one_file_system: source.one_file_system ?? false,
    exclude_snapshots: source.exclude_snapshots ?? false,
    as: (source.as ?? []).join('\n'),
    command: (source.command ?? []).join('\n'),
    shell: source.shell ?? false,
    file: source.name ?? '',
    postgres: source.postgres ?? '',
    slot: source.slot ?? '',
    keep_log: task.retention.log_hours ? logText(task.retention.log_hours) : '',
    disk: source.disk ?? '',
    vm: source.vm ?? '',
    track_changes: source.track_changes ?? false,
    schedule: task.schedule ?? '',
    retention: retentionDraft(task.retention),
    nodes: task.nodes,
    priority: String(task.priority),
    attempts: retry.attempts > 1 ? String(retry.attempts) : '',
    pause: retry.attempts > 1 ? shortDuration(retry.pause ?? '') : '',
    max_runtime: shortDuration(task.max_runtime),
    max_age: shortDuration(task.max_age),
    rate: limitText(constantRate, mebibyte),
    readers: readersDraft(task.readers),
    max_reads: task.max_reads ? String(task.max_reads) : '',
    pre: task.pre.join('\n'),
    post: task.post.join('\n'),
    command_user: task.command_user ?? '',
    command_timeout: shortDuration(task.command_timeout ?? ''),
    drill_check: task.drill_check ?? '',
    drill_node: task.drill_node ?? '',
    drill_timeout: shortDuration(task.drill_timeout ?? ''),
    run: false,
  }
}

/** Whether a task has bandwidth limits by time of day, which the form can't edit. */
export function hasTimedLimits(task: Task): boolean {
  return task.bandwidth.some((limit) => limit.from) || task.bandwidth.length > 1
}

/** Returns the source of a task that backs up files. */
function filesOf(draft: Draft): Task['source'] {
  const origins = lines(draft.as)

  return {
    paths: lines(draft.paths),
    exclude: lines(draft.exclude),
    ...(draft.one_file_system && { one_file_system: true }),
    ...(draft.exclude_snapshots && { exclude_snapshots: true }),
    ...(origins.length > 0 && { as: origins }),
  }
}

function sourceOf(draft: Draft): Task['source'] {
  switch (draft.kind) {
    case 'paths':
      return filesOf(draft)
    case 'command':
      return {
        ...(draft.shell ? { command: [draft.command.trim()], shell: true } : { command: lines(draft.command) }),
        ...(draft.file.trim() && { name: draft.file.trim() }),
      }
    case 'postgres':
      return { postgres: draft.postgres.trim(), slot: draft.slot.trim() }
    case 'disk':
      return { disk: draft.disk.trim() }
    case 'vm':
      return { vm: draft.vm.trim(), track_changes: draft.track_changes }
  }
}

/** Returns NaN for a text that is no duration. */
function logHours({ kind, keep_log }: Draft): number {
  if (kind !== 'postgres' || ['', '0'].includes(keep_log.trim())) return 0
  return (parseDuration(apiDuration(keep_log)) ?? Number.NaN) / parseDuration('1h')!
}

/** Returns the retention, with that of the log. */
export function keptBy(draft: Draft): Task['retention'] {
  const hours = Math.ceil(logHours(draft))
  return { ...retentionOf(draft.retention), ...(hours > 0 && { log_hours: hours }) }
}

/** Converts the form fields to a request. */
export function inputOf(draft: Draft): TaskInput {
  const attempts = Number(draft.attempts)
  const rate = limitOf(draft.rate, mebibyte)
  return {
    name: draft.name.trim(),
    client: draft.client,
    labels: labelsOf(draft.labels),
    source: sourceOf(draft),
    schedule: draft.schedule,
    retention: keptBy(draft),
    nodes: draft.nodes,
    priority: Number(draft.priority),
    retry: { attempts, ...(attempts > 1 && draft.pause.trim() && { pause: apiDuration(draft.pause) }) },
    max_runtime: apiDuration(draft.max_runtime),
    max_age: apiDuration(draft.max_age),
    bandwidth: rate > 0 ? [{ rate }] : [],
    readers: draft.kind === 'paths' ? readersOf(draft.readers) : 1, // only files can be divided
    max_reads: Number(draft.max_reads) || 0,
    pre: lines(draft.pre),
    post: lines(draft.post),
    command_user: draft.command_user.trim(),
    command_timeout: apiDuration(draft.command_timeout),
    drill_check: draft.drill_check.trim(),
    drill_node: draft.drill_node,
    drill_timeout: apiDuration(draft.drill_timeout),
  }
}

/** Returns the changed fields for an update request. The client of a task can't be changed. */
export function changeOf(before: Draft, after: Draft): Partial<Omit<TaskInput, 'client'>> {
  const { client: _, ...change } = changedFields(inputOf(before), inputOf(after))
  return change
}

/** Returns a name for a new task, such as "web-1-data" for the folder /srv/data, that no other task has. */
export function nameFor(draft: Draft, taken: readonly string[]): string {
  const { kind, paths, file, command, disk, vm } = draft
  const source = { paths: lines(paths)[0], command: file || lines(command)[0], postgres: kind, disk, vm }[kind]
  const last = (source ?? '').split('/').filter(Boolean).at(-1) ?? ''
  const name = [draft.client, last.replace(/[\\?#%]/g, '')].filter(Boolean).join('-').slice(0, maxNameLength)
  let free = name
  for (let n = 2; taken.includes(free); n++) free = `${name}-${n}`
  return free
}

/** Length of derived names. The server permits more. */
const maxNameLength = 60

/** Returns messages for missing and invalid fields. */
export function fieldProblems(draft: Draft): Partial<Record<keyof Draft, string>> {
  const found: Partial<Record<keyof Draft, string>> = {}
  if (draft.client === '') found.client = 'Choose a client'
  if (draft.kind === 'paths') {
    const paths = lines(draft.paths)
    const relative = paths.find((path) => !path.startsWith('/'))
    if (paths.length === 0) found.paths = 'Enter at least one path'
    else if (relative !== undefined) found.paths = `Paths must begin with /: ${relative}`

    const origins = lines(draft.as)
    if (origins.some((path) => !path.startsWith('/'))) found.as = 'Paths must begin with /'
    else if (origins.length > 0 && origins.length !== paths.length) found.as = 'Enter one line for each path'
  } else if (draft[draft.kind].trim() === '') {
    found[draft.kind] = `Enter a ${draft.kind === 'command' ? 'command' : workloads[draft.kind]}`
  }

  if (draft.pause.trim() && Number(draft.attempts) < 2) found.pause = 'A delay needs more than one attempt'

  return found
}

/** Returns the paths that should exist now. A snapshot that a command creates only exists during a backup. */
export function pathsExpectedNow(draft: Draft): string {
  return draft.as.trim() && draft.pre.trim() ? draft.as : draft.paths
}

export const sourceKinds = { paths: 'files and folders', command: 'output of a command', ...workloads }

/** The names of the fields in the question about a conflict. */
export const fieldTexts: FieldTexts = {
  kind: { label: 'Source', show: (kind: Draft['kind']) => sourceKinds[kind] },
  keep_log: { label: 'Keep the log for' },
  as: { label: 'Original location' },
  file: { label: 'File name' },
  'retention.last': { label: 'Latest' },
  nodes: { label: 'Runs on' },
  pause: { label: 'Retry delay' },
  max_runtime: { label: 'Maximum runtime' },
  max_age: { label: 'Maximum backup age' },
  rate: { label: 'Bandwidth (MiB/s)' },
  max_reads: { label: 'Reads at once' },
  pre: { label: 'Pre-backup command' },
  post: { label: 'Post-backup command' },
  command_timeout: { label: 'Time limit of each command' },
  command_user: { label: 'Run commands as' },
  drill_check: { label: 'Check of drills' },
  drill_node: { label: 'Drills run on' },
  drill_timeout: { label: 'Time limit of the check' },
}

/** Properties of a section of the form. */
export interface SectionProps {
  draft: Draft
  set: (change: Partial<Draft>) => void
  errors: Record<string, string | undefined>
  task?: Task
}
