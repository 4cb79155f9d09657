import type { ServerObject } from '../../api/types'
import type { Column } from '../../components/list/column'
import { Ago } from '../../components/page/Ago'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, runStates, switchStates } from '../../components/status/states'
import { bytes, percent } from '../../text/format'
import type { ObjectKind } from './search'

type Col = Column<ServerObject>

const textOrDash = (text: string) => (text ? text : <span className="cell-muted">–</span>)

/** The status of an object, as a run state or in the server's own words. */
export function ObjectState({ object }: { object: ServerObject }) {
  if (object.status === '') return <span className="cell-muted">–</span>
  return <StateBadge look={lookOf(runStates, object.status)} />
}

function Enabled({ object }: { object: ServerObject }) {
  return <StateBadge look={lookOf(switchStates, object.enabled ? 'enabled' : 'disabled')} />
}

/** Describes the used space of a datastore, or returns "" if the server does not report it. */
export function usageText(shown: ServerObject['shown']): string {
  const { used, total } = shown as { used?: unknown; total?: unknown }
  if (typeof used !== 'number' || typeof total !== 'number' || total <= 0) return ''
  return `${bytes(used)} of ${bytes(total)}, ${percent(used, total)}`
}

/** Returns a text field from the server's raw data. */
function rawFieldText(shown: ServerObject['shown'], field: string): string {
  const value = (shown as Record<string, unknown>)[field]
  return typeof value === 'string' ? value : ''
}

const name: Col = {
  id: 'name',
  title: 'Name',
  width: 'minmax(160px, 1.5fr)',
  sort: 'name',
  cell: (o) => (
    <b className="cell-name">
      <span>{o.name}</span>
    </b>
  ),
}
const enabled: Col = { id: 'enabled', title: 'Enabled', width: '112px', cell: (o) => <Enabled object={o} /> }
const state: Col = {
  id: 'status',
  title: 'Status',
  width: '124px',
  sort: 'status',
  cell: (o) => <ObjectState object={o} />,
}
const comment: Col = {
  id: 'comment',
  title: 'Comment',
  width: 'minmax(160px, 2fr)',
  cell: (o) => textOrDash(o.comment),
}
const parent = (title: string): Col => ({
  id: 'parent',
  title,
  width: 'minmax(120px, 1fr)',
  sort: 'parent',
  cell: (o) => textOrDash(o.parent),
})
const seenColumn: Col = {
  id: 'seen',
  title: 'Changed',
  width: '104px',
  cell: (o) => (
    <span className="cell-muted cell-number">
      <Ago at={o.updated_at} />
    </span>
  ),
}

/** The columns of each kind of object. */
export const objectColumns: Record<ObjectKind, Col[]> = {
  user: [
    name,
    enabled,
    { id: 'groups', title: 'Groups', width: 'minmax(160px, 1.5fr)', cell: (o) => textOrDash(o.groups.join(', ')) },
    comment,
    seenColumn,
  ],
  group: [name, enabled, comment, seenColumn],
  'external-group': [
    name,
    enabled,
    { id: 'groups', title: 'Groups', width: 'minmax(160px, 2fr)', cell: (o) => textOrDash(o.groups.join(', ')) },
    seenColumn,
  ],
  credential: [
    name,
    enabled,
    {
      id: 'url',
      title: 'Directory',
      width: 'minmax(200px, 2fr)',
      cell: (o) => textOrDash(rawFieldText(o.shown, 'path')),
    },
    seenColumn,
  ],
  acl: [
    name,
    { id: 'rights', title: 'Permissions', width: 'minmax(240px, 3fr)', cell: (o) => textOrDash(o.rights.join(', ')) },
    seenColumn,
  ],
  client: [name, enabled, parent('Location'), comment, seenColumn],
  task: [name, state, enabled, parent('Client'), comment, seenColumn],
  schedule: [name, enabled, comment, seenColumn],
  event: [name, enabled, parent('Task or group'), seenColumn],
  'command-event': [name, enabled, parent('Client'), seenColumn],
  location: [name, comment, seenColumn],
  'media-pool': [name, comment, seenColumn],
  datastore: [
    name,
    state,
    { id: 'used', title: 'Used', width: 'minmax(180px, 1.5fr)', cell: (o) => textOrDash(usageText(o.shown)) },
    comment,
    seenColumn,
  ],
  result: [
    name,
    state,
    parent('Task'),
    {
      id: 'at',
      title: 'Started',
      width: '104px',
      sort: 'at',
      cell: (o) => (
        <span className="cell-muted cell-number">
          <Ago at={o.at} />
        </span>
      ),
    },
    comment,
  ],
}

/** Card layout for narrow screens. */
export function ObjectCard({ object }: { object: ServerObject }) {
  return (
    <>
      <span className="card-name">{object.name}</span>
      <span>{object.status ? <ObjectState object={object} /> : <Enabled object={object} />}</span>
      <span className="card-note">
        {[object.parent, object.groups.join(', '), object.comment].filter(Boolean).join(' · ')}
      </span>
      <span className="card-side">
        <Ago at={object.at ?? object.updated_at} />
      </span>
    </>
  )
}
