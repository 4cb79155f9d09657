import { useSyncExternalStore } from 'react'
import { publicPath } from './base'
import { localise } from './prose'
import { hasRight } from './rights'
import type { DivisionSummary, Progress } from './types'

/** Topics of the event stream, with the right that each one requires. */
const topicRights = {
  nodes: 'nodes:read',
  backups: 'backups:read',
  restores: 'backups:read',
  verifications: 'backups:read',
  drills: 'backups:read',
  users: 'users:read',
  groups: 'groups:read',
  clients: 'data:read',
  tasks: 'data:read',
  schedules: 'data:read',
  repositories: 'data:read',
  assignments: 'data:read',
  approvals: 'data:read',
  events: 'events:read',
  certificates: 'certificates:read',
  cluster: 'cluster:read',
} as const
export type Topic = keyof typeof topicRights

/** Returns the topics that these rights allow. The server refuses a stream with any other topic. */
export function topicsFor(mine: string[]): Topic[] {
  return (Object.keys(topicRights) as Topic[]).filter((topic) => hasRight(mine, topicRights[topic]))
}

/** An object in an event. It has the same fields as in lists. */
export interface StreamObject {
  id: string
}

/** One change of an object, as passed to listeners. */
export type Change =
  | { kind: 'changed'; topic: Topic; id: string; object: StreamObject }
  | { kind: 'removed'; topic: Topic; id: string }
  | { kind: 'progress'; topic: Topic; id: string; progress: Progress; division?: DivisionSummary }

/** State of the connection to the event stream. */
export interface LiveState {
  phase: 'off' | 'connecting' | 'live' | 'reconnecting'
  /** When this phase began. */
  since: number
}

/** Interval in ms at which changes are passed to listeners. */
export const flushInterval = 250

const firstRetryDelay = 1000
const maxRetryDelay = 15_000

type Listener<T> = (value: T) => void

/** How an interruption ended: all changes were replayed, or some were missed. */
export type ResyncResult = 'whole' | 'missed'

/** The fields of a browser event that are used here. */
export interface StreamEvent {
  data: string
  lastEventId: string
}

/** The part of EventSource that is used here, so that tests can replace it. */
export interface Source {
  readyState: number
  onopen: (() => void) | null
  onerror: (() => void) | null
  addEventListener(type: string, listener: (event: StreamEvent) => void): void
  close(): void
}

/**
 * The event stream of this tab. Changes are passed on in batches, in which the
 * latest change of an object replaces earlier ones. The browser reconnects
 * automatically and resumes after the last event. When it gives up, Live reopens
 * the stream with increasing delays and resumes after the same event. If the
 * server can no longer replay the missed events, onResync reports 'missed'.
 */
export class Live {
  private source: Source | undefined
  private waiting = new Map<string, Change>()
  private flushTimer: ReturnType<typeof setTimeout> | undefined
  private retryTimer: ReturnType<typeof setTimeout> | undefined
  private retryIn = firstRetryDelay
  private state: LiveState = { phase: 'off', since: Date.now() }
  private readonly changes = new Set<Listener<Change[]>>()
  private readonly states = new Set<() => void>()
  private readonly resyncs = new Set<Listener<ResyncResult>>()
  private topics: Topic[] = []
  private lastId = ''
  private readonly open: (url: string) => Source

  constructor(open: (url: string) => Source = (url) => new EventSource(publicPath(url)) as unknown as Source) {
    this.open = open
  }

  /** Begins after an index. Pages load while the stream opens, and must get the changes of that time too. */
  start(topics: Topic[], afterIndex = '') {
    if (this.state.phase !== 'off') return
    this.topics = topics
    this.lastId = afterIndex
    this.enter('connecting')
    this.connect()
  }

  stop() {
    this.source?.close()
    this.source = undefined
    clearTimeout(this.flushTimer)
    clearTimeout(this.retryTimer)
    this.flushTimer = undefined
    this.waiting.clear()
    this.enter('off')
  }

  /** Adds a listener for batches of changes, and returns a function that removes it. */
  readonly onChanges = (listener: Listener<Change[]>) => add(this.changes, listener)
  /** Adds a listener that is called after an interruption. */
  readonly onResync = (listener: Listener<ResyncResult>) => add(this.resyncs, listener)
  readonly onState = (listener: () => void) => add(this.states, listener)
  readonly getState = () => this.state

  private connect() {
    const from = this.lastId === '' ? '' : `&index=${this.lastId}`
    const source = this.open(`/v1/stream?topics=${this.topics.join(',')}${from}`)
    this.source = source
    const on = <T>(type: string, act: (data: T) => void) =>
      source.addEventListener(type, ({ data, lastEventId }) => {
        this.lastId = lastEventId || this.lastId
        const event = JSON.parse(data) as T
        localise(event)
        act(event)
      })
    for (const topic of this.topics) {
      on<StreamObject>(topic, (object) => this.take({ kind: 'changed', topic, id: object.id, object }))
    }
    on<{ topic: Topic; id: string }>('removed', (event) => this.take({ kind: 'removed', ...event }))
    on<{ topic: Topic; id: string; progress: Progress; division?: DivisionSummary }>('progress', (event) =>
      this.take({ kind: 'progress', ...event }),
    )
    on('ready', () => {})
    on('reset', () => this.resync('missed'))
    source.onopen = () => this.opened()
    source.onerror = () => this.broken(source)
  }

  private opened() {
    const gap = this.state.phase === 'reconnecting'
    this.retryIn = firstRetryDelay
    this.enter('live')
    if (gap) this.resync('whole')
  }

  private broken(source: Source) {
    if (this.state.phase === 'off') return
    this.enter('reconnecting')
    if (source.readyState !== 2) return // the browser reconnects automatically
    source.close()
    this.retryTimer = setTimeout(() => this.connect(), this.retryIn)
    this.retryIn = Math.min(this.retryIn * 2, maxRetryDelay)
  }

  private take(change: Change) {
    const key = `${change.kind === 'progress' ? 'progress' : 'object'} ${change.topic} ${change.id}`
    this.waiting.delete(key)
    this.waiting.set(key, change)
    this.flushTimer ??= setTimeout(() => this.flush(), flushInterval)
  }

  private flush() {
    this.flushTimer = undefined
    const batch = [...this.waiting.values()]
    this.waiting.clear()
    this.changes.forEach((listener) => listener(batch))
  }

  private resync(gap: ResyncResult) {
    this.resyncs.forEach((listener) => listener(gap))
  }

  private enter(phase: LiveState['phase']) {
    if (phase === this.state.phase) return
    this.state = { phase, since: Date.now() }
    this.states.forEach((listener) => listener())
  }
}

function add<T>(set: Set<T>, listener: T) {
  set.add(listener)
  return () => {
    set.delete(listener)
  }
}

export const live = new Live()

/** Text for page headers that says whether the page is updated live. */
export function useLiveText(): string {
  return useLiveState().phase === 'live' ? 'updated live' : 'live updates paused'
}

/** Returns the state of this tab's event stream. */
export function useLiveState(): LiveState {
  return useSyncExternalStore(live.onState, live.getState)
}
