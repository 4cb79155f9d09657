import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { useServerNames, useSimulatedServers } from '../form/names'
import type { IconClients } from '../icons'
import { Filter } from '../list/FilterBar'
import { Ago } from '../page/Ago'
import { Code } from '../page/Details'
import { clusterOrigin, isRemote, type Origin, type Origins, originName } from './origin'

/** Links to the SEP sesam server that an object belongs to. */
function OriginLink({ origin, prefix = '' }: { origin: string; prefix?: string }) {
  return (
    <Link
      to="/servers/$name"
      params={{ name: origin }}
      className="plain-link"
      onClick={(event) => event.stopPropagation()}
    >
      {prefix}
      {origin}
    </Link>
  )
}

/**
 * Shows which SEP sesam server a row belongs to, and whether the data is stale. Renders nothing for
 * the cluster's own rows.
 */
export function OriginMark({ row, prefix = 'on ' }: { row: Origin; prefix?: string }) {
  if (!isRemote(row)) return null
  return (
    <>
      <OriginLink origin={row.origin} prefix={prefix} />
      {row.stale && <Stale />}
    </>
  )
}

/** The first cell of a list that also has rows of SEP sesam servers. */
export function NameCell({ icon: Icon, row }: { icon: typeof IconClients; row: Origin & { name: string } }) {
  return (
    <span className="cell-name">
      <Icon size={16} stroke={1.6} aria-hidden="true" />
      <span className="cell-words">
        <span>{row.name}</span>
        <OriginMark row={row} />
      </span>
    </span>
  )
}

/** Says which data of the demo is made up, on all servers or on one. */
export function SimulationNote({ server }: { server?: string }) {
  const names = useSimulatedServers().filter((name) => !server || name === server)
  if (names.length === 0) return null
  return <p className="cell-muted">Simulated, with made-up clients and backups: {names.join(', ')}.</p>
}

/** Fills a cell whose value only the server knows. */
export const keptOnServer = <span className="cell-muted">on the server</span>

/** Shows in how many other places a user or group of this name exists. */
export function OtherOrigins({ row }: { row: Pick<Origins, 'origins'> }) {
  const others = row.origins.length - 1
  return (
    others > 0 && (
      <span className="cell-muted" title={allOrigins(row)}>
        +{others}
      </span>
    )
  )
}

/** Lists all places where a user or group of this name exists. */
export function allOrigins(row: Pick<Origins, 'origins'>): string {
  return row.origins.map(originName).join(', ')
}

function Stale() {
  return (
    <span className="cell-warn" title="The server is not read at present. This is its last known state.">
      stale
    </span>
  )
}

/** Explains in a drawer why an object is stale or read-only. Renders nothing for the cluster's own objects. */
export function OriginNote({ row, writable }: { row: Origin; writable?: boolean }) {
  if (!isRemote(row) || (writable && !row.stale)) return null
  return (
    <p className={row.stale ? 'drawer-reason' : 'cell-muted'}>
      {row.stale ? 'The server is not read at present. This is its last known state. ' : ''}
      {!writable && `Read-only: change it on the SEP sesam server ${row.origin}.`}
    </p>
  )
}

/** Details common to all objects of SEP sesam servers. */
export function originFacts(row: Origin): [string, ReactNode][] {
  return [
    ['Origin', <OriginLink key="origin" origin={row.origin} />],
    ['Last change seen', row.seen_at ? <Ago key="seen" at={row.seen_at} /> : '–'],
    ['ID', <Code key="id">{row.id}</Code>],
  ]
}

interface FilterProps {
  values: string[]
  onChange: (change: { origin: string[] }) => void
}

/** Filters by the cluster or its SEP sesam servers. Renders nothing if there are no servers. */
export function OriginFilter({ values, onChange }: FilterProps) {
  const servers = useServerNames()
  if (servers.length === 0 && values.length === 0) return null
  return (
    <Filter
      name="Origin"
      values={values}
      choices={[{ value: clusterOrigin, label: originName(clusterOrigin) }, ...servers]}
      onChange={(origin) => onChange({ origin })}
    />
  )
}
