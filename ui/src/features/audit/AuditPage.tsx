import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Event } from '../../api/types'
import { actionNames, eventName } from '../../components/access/actionNames'
import { actor } from '../../components/access/EventList'
import { useSend } from '../../components/change/useSend'
import { Drawer } from '../../components/dialog/Dialog'
import { useUserNames } from '../../components/form/names'
import { IconCheck, IconX } from '../../components/icons'
import { DataGrid } from '../../components/list/DataGrid'
import { DayFilter } from '../../components/list/DayFilter'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { useRoutineFilter } from '../../components/list/routine'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { Empty } from '../../components/page/Empty'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { dayRange } from '../../text/days'
import { capitalise, count, dateTime, plural } from '../../text/format'
import { auditColumns, EventCard, objectText, ResultBadge, resultLook, resultWord } from './columns'
import { auditSearch, kinds, results } from './search'

interface Params {
  q?: string
  by?: string[]
  kind?: string[]
  action?: string[]
  result?: string[]
  object?: string[]
  from?: string[]
  to?: string[]
  routine?: string[]
  sort: string
}

const listing: Listing<Event, Params> = {
  noun: 'events',
  fetch: (query) => unwrap(api.GET('/v1/events', { params: { query } })),
  matches: (e, p) =>
    matchesFilter(p.by, e.by, e.actor) &&
    matchesFilter(p.kind, e.object.kind) &&
    matchesFilter(p.action, e.action) &&
    matchesFilter(p.result, e.result) &&
    matchesFilter(p.object, e.object.id) &&
    hasText(p.q, e.actor, e.action, e.object.name, e.object.id, e.detail),
  mayMoveRow: () => false,
}

const actions = Object.entries(actionNames)
  .map(([value, label]) => ({ value, label }))
  .sort((a, b) => a.label.localeCompare(b.label))

const minActionSearch = 3

const emptyFilters = { q: '', by: [], kind: [], action: [], result: [], object: [], from: '', to: '' }

/** Lists all audited actions, including refused ones. */
export function AuditPage() {
  const [search, setSearch] = useSearchState(auditSearch)
  const { q, by, kind, action, result, object, from, to, sort } = search
  const filtered =
    q !== '' || from !== '' || to !== '' || [by, kind, action, result, object].some((values) => values.length > 0)
  const { routine, routineNote } = useRoutineFilter(filtered)
  const params = useMemo(
    () => ({ q: q || undefined, by, kind, action, result, object, routine, ...dayRange(from, to), sort }),
    [q, by, kind, action, result, object, routine, from, to, sort],
  )
  const list = useList(listing, params)
  const liveText = useLiveText() + routineNote
  const users = useUserNames()
  return (
    <Page title="Audit trail" note={`Who did what, and when · ${liveText}`} actions={<Verify />} fullHeight>
      <div className="card card-fills">
        <FilterBar
          hint="Actor, action or object"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={() => setSearch(emptyFilters)}
        >
          <Filter
            name="Actor"
            values={by}
            choices={users.map(({ value, label }) => ({ value: `user:${value}`, label }))}
            onChange={(values) => setSearch({ by: values })}
          />
          <Filter
            name="Action"
            values={action}
            choices={actions}
            onChange={(values) => setSearch({ action: values })}
          />
          <Filter
            name="Object type"
            values={kind}
            choices={kinds.map((value) => ({ value, label: capitalise(value) }))}
            onChange={(values) => setSearch({ kind: values })}
          />
          <Filter
            name="Result"
            values={result}
            choices={results.map((value) => ({ value, label: resultWord(value) }))}
            onChange={(values) => setSearch({ result: values })}
          />
          {object.length > 0 && (
            <Filter name="Object" values={object} choices={[]} onChange={(values) => setSearch({ object: values })} />
          )}
          <DayFilter from={from} to={to} onChange={(days) => setSearch(days)} />
        </FilterBar>
        <NamedActions text={q} onChoose={(values) => setSearch({ q: '', action: values })} />
        <DataGrid
          noun="event"
          list={list}
          columns={auditColumns}
          card={(event) => <EventCard event={event} />}
          nameOf={(event) => eventName(event)}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          onOpen={(event) => setSearch({ event: event.id }, { push: true })}
          openedId={search.event || undefined}
          filtered={filtered}
          onClear={() => setSearch(emptyFilters)}
          empty={<Empty title="No events yet" />}
        />
      </div>
      <EventDrawer
        event={search.event}
        onClose={() => setSearch({ event: '' }, { push: true })}
        onFilter={(change) => setSearch({ ...emptyFilters, ...change, event: '' }, { push: true })}
      />
    </Page>
  )
}

/** Offers the actions whose shown name has the text. The manager's search knows only names such as task.remove. */
function NamedActions({ text, onChoose }: { text: string; onChoose: (actions: string[]) => void }) {
  const typed = text.trim().toLowerCase()
  const named = actions.filter(({ label }) => label.toLowerCase().includes(typed))
  if (typed.length < minActionSearch || named.length === 0) return null

  const more = named.length > 1 ? ` and ${plural(named.length - 1, 'similar action')}` : ''
  return (
    <p className="list-hint" role="status">
      The list may lack actions with this name.{' '}
      <Button variant="default" size="compact-xs" onClick={() => onChoose(named.map(({ value }) => value))}>
        Show “{named[0]!.label}”{more}
      </Button>
    </p>
  )
}

/** Checks that no entry of the audit trail was changed or removed. */
function Verify() {
  const cannotReadEvents = useDisabledReason('events:read')
  const [answer, setAnswer] = useState<{ intact: boolean; events: number; broken: string | null }>()
  const { busy, problem, send } = useSend()
  const verify = () =>
    send(async () => {
      setAnswer(undefined)
      setAnswer(await unwrap(api.GET('/v1/events/verify')))
    })
  return (
    <>
      {problem && <ErrorPanel problem={problem} />}
      {answer && (
        <p className={`may-answer tone-${answer.intact ? 'green' : 'red'}`} role="status">
          {answer.intact ? <IconCheck size={16} aria-hidden="true" /> : <IconX size={16} aria-hidden="true" />}
          <span>
            {answer.intact
              ? `All ${count(answer.events)} entries are unchanged.`
              : `Entry ${answer.broken} was changed, or an earlier one is missing.`}
          </span>
        </p>
      )}
      <Action onClick={() => void verify()} loading={busy} disabledReason={cannotReadEvents}>
        Verify integrity
      </Action>
    </>
  )
}

interface DrawerProps {
  event: string
  onClose: () => void
  onFilter: (change: { by?: string[]; action?: string[]; object?: string[] }) => void
}

function callerRows({ address, token, token_creator }: Event): [string, React.ReactNode][] {
  const rows: [string, React.ReactNode][] = []
  if (address) rows.push(['From', address])
  if (token) rows.push(['Session or token', <Code key="token">{token}</Code>])
  if (token_creator) rows.push(['Token created by', token_creator])
  return rows
}

function EventDrawer({ event: id, onClose, onFilter }: DrawerProps) {
  const query = useQuery({
    queryKey: keys.one('events', id),
    queryFn: () => unwrap(api.GET('/v1/events/{event}', { params: { path: { event: id } } })),
    enabled: id !== '',
  })
  const event = id === '' ? undefined : query.data
  return (
    <Drawer
      opened={id !== ''}
      onClose={onClose}
      size={500}
      title={
        <span className="drawer-title">
          {event && (
            <>
              {eventName(event)} <ResultBadge event={event} />
            </>
          )}
        </span>
      }
    >
      {query.error && <ErrorPanel problem={asProblem(query.error)} onRetry={() => void query.refetch()} />}
      {event && (
        <div className="drawer">
          <div className="drawer-actions">
            <Action onClick={() => onFilter({ by: [event.actor.startsWith('user:') ? event.actor : event.by] })}>
              Events by this actor
            </Action>
            {event.object.id !== '' && (
              <Action onClick={() => onFilter({ object: [event.object.id] })}>Events for this object</Action>
            )}
            <Action onClick={() => onFilter({ action: [event.action] })}>Events of this type</Action>
          </div>
          {event.detail && (
            <p className={event.result !== 'ok' ? 'drawer-reason' : undefined}>{capitalise(event.detail)}</p>
          )}
          <Details
            rows={[
              ['Time', dateTime(event.created_at)],
              ['Actor', actor(event.actor)],
              ...callerRows(event),
              ['Action', <code key="action">{event.action}</code>],
              ['Object', `${objectText(event)}${event.object.kind ? ` (${event.object.kind})` : ''}`],
              ...(event.object.id
                ? [['Object ID', <Code key="object">{event.object.id}</Code>] as [string, React.ReactNode]]
                : []),
              ['Result', resultLook(event).word],
              ['Request ID', event.request_id ? <Code key="request">{event.request_id}</Code> : '–'],
              ['Event ID', <Code key="id">{event.id}</Code>],
            ]}
          />
        </div>
      )}
    </Drawer>
  )
}
