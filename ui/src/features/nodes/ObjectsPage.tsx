import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from '@tanstack/react-router'
import { useMemo } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, useList } from '../../api/list'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Node, ServerObject } from '../../api/types'
import { Drawer } from '../../components/dialog/Dialog'
import { DataGrid } from '../../components/list/DataGrid'
import { FilterBar } from '../../components/list/FilterBar'
import { Ago } from '../../components/page/Ago'
import { Code, Details } from '../../components/page/Details'
import { Empty } from '../../components/page/Empty'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { kindLabel } from '../../components/sesam/sync'
import { capitalise, dateTime, pluralOf } from '../../text/format'
import { NodeBadge } from './columns'
import { ObjectCard, objectColumns } from './objectColumns'
import { objectKinds, objectSearch } from './search'
import './servers.css'

interface Params {
  node: string
  kind: string[]
  q?: string
  sort: string
}

const listing: Listing<ServerObject, Params> = {
  noun: 'objects',
  pollInterval: 10_000,
  fetch: ({ node, ...query }) => unwrap(api.GET('/v1/nodes/{node}/objects', { params: { path: { node }, query } })),
  matches: (object, p) => matchesFilter(p.kind, object.kind) && hasText(p.q, object.name),
  mayMoveRow: (a, b) => a.name !== b.name || a.status !== b.status,
}

/** Lists the objects of a SEP sesam server by kind, in their last known state. */
export function ObjectsPage() {
  const { name } = useParams({ strict: false }) as { name: string }
  const node = useQuery({
    queryKey: keys.one('nodes', name),
    queryFn: () => unwrap(api.GET('/v1/nodes/{node}', { params: { path: { node: name } } })),
    refetchInterval: 10_000,
  })
  const note = (
    <>
      <Link to="/servers/$name" params={{ name }}>
        {name}
      </Link>{' '}
      / <Seen node={node.data} />
    </>
  )
  return (
    <Page title={`Objects of ${name}`} note={note} actions={node.data && <NodeBadge node={node.data} />} fullHeight>
      {node.error ? (
        <ErrorPanel problem={asProblem(node.error)} onRetry={() => void node.refetch()} />
      ) : (
        <Objects name={name} node={node.data} />
      )}
    </Page>
  )
}

function isReachable(node: Node): boolean {
  return node.server !== undefined && node.server.error === '' && node.server.carrier !== ''
}

function Seen({ node }: { node: Node | undefined }) {
  if (!node) return <>objects on the server</>
  if (isReachable(node)) return <>objects on the server, updated continuously</>
  return (
    <>
      last known state, from <Ago at={node.last_seen} />
    </>
  )
}

function Objects({ name, node }: { name: string; node: Node | undefined }) {
  const [search, setSearch] = useSearchState(objectSearch)
  const { kind, q } = search
  const sort = search.sort || (kind === 'result' ? '-at' : 'name')
  const params = useMemo(() => ({ node: name, kind: [kind], q: q || undefined, sort }), [name, kind, q, sort])
  const list = useList(listing, params)
  const unreachable = node && !isReachable(node)
  return (
    <div className="card card-fills">
      <div className="tabs" role="tablist" aria-label="Types of objects">
        {objectKinds.map((value) => (
          <button
            key={value}
            type="button"
            role="tab"
            aria-selected={value === kind}
            onClick={() => setSearch({ kind: value, q: '', sort: '', object: '' })}
          >
            {capitalise(pluralOf(kindLabel(value)))}
          </button>
        ))}
      </div>
      <FilterBar
        key={kind}
        hint="Name or ID"
        text={q}
        onText={(text) => setSearch({ q: text })}
        filtered={q !== ''}
        onClear={() => setSearch({ q: '' })}
      >
        {unreachable && (
          <span className="cell-warn" role="status">
            Stale: {node.server?.error || 'the server is not monitored'}
          </span>
        )}
      </FilterBar>
      <DataGrid
        noun={kindLabel(kind)}
        list={list}
        columns={objectColumns[kind]}
        card={(object) => <ObjectCard object={object} />}
        nameOf={(object) => object.name}
        sort={sort}
        onSort={(field) => setSearch({ sort: field })}
        onOpen={(object) => setSearch({ object: object.id }, { push: true })}
        openedId={search.object || undefined}
        filtered={q !== ''}
        onClear={() => setSearch({ q: '' })}
        empty={<Empty title={`The server has no ${pluralOf(kindLabel(kind))}`} />}
      />
      <ObjectDrawer
        object={list.rows.find((object) => object.id === search.object)}
        onClose={() => setSearch({ object: '' }, { push: true })}
      />
    </div>
  )
}

function ObjectDrawer({ object, onClose }: { object: ServerObject | undefined; onClose: () => void }) {
  return (
    <Drawer
      opened={object !== undefined}
      onClose={onClose}
      size={520}
      title={<span className="drawer-title">{object?.name}</span>}
    >
      {object && (
        <div className="drawer">
          {object.stale && <p className="drawer-reason">The server is unreachable. This is its last known state.</p>}
          <Details
            rows={[
              ['Type', capitalise(kindLabel(object.kind))],
              ['Enabled', object.enabled ? 'yes' : 'no'],
              ...(object.status ? [['Status', object.status] as [string, string]] : []),
              ...(object.groups.length > 0 ? [['Groups', object.groups.join(', ')] as [string, string]] : []),
              ...(object.rights.length > 0 ? [['Permissions', object.rights.join(', ')] as [string, string]] : []),
              ...(object.parent ? [['Belongs to', object.parent] as [string, string]] : []),
              ...(object.at ? [['Started', dateTime(object.at)] as [string, string]] : []),
              ['Comment', object.comment || '–'],
              ['ID on the server', <Code key="id">{object.remote_id}</Code>],
              ['Changed', dateTime(object.updated_at)],
            ]}
          />
          <h2>Raw data from the server</h2>
          <pre role="region" className="shown" tabIndex={0} aria-label="Raw data from the server">
            {JSON.stringify(object.shown, null, 2)}
          </pre>
        </div>
      )}
    </Drawer>
  )
}
