import { Link } from '@tanstack/react-router'
import { useFewNodes, useManagers } from '../../api/session'
import type { Cluster, Node, Stats } from '../../api/types'
import { useNarrow } from '../../components/hooks'
import { IconCrown } from '../../components/icons'
import { distributeMarks } from '../../components/status/marks'
import { StateMark } from '../../components/status/StateBadge'
import { nodeLook, nodeStates } from '../../components/status/states'
import { count } from '../../text/format'
import { buildTable, hasSites, type NodeGroup, stateOrder, type Table } from './topology'
import './topology.css'

const legend = ['offline', 'degraded', 'draining', 'joining', 'online'] as const

/** The nodes by site and role. Each cell links to its nodes. */
export function TopologyCard({ stats, cluster }: { stats: Stats | undefined; cluster: Cluster | undefined }) {
  const managers = useManagers().data?.items ?? []
  const narrow = useNarrow()
  const namedNodes = useFewNodes(stats?.nodes.total).data?.items
  const picture = { table: buildTable(stats?.nodes.cells ?? [], namedNodes), managers, cluster }
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Topology</h2>
        <span className="legend">
          {legend.map((state) => (
            <span key={state}>
              <StateMark look={nodeStates[state]} /> {nodeStates[state].word}
            </span>
          ))}
        </span>
      </div>
      {narrow ? <Bands {...picture} /> : <Matrix {...picture} />}
    </section>
  )
}

interface PictureProps {
  table: Table
  managers: Node[]
  cluster: Cluster | undefined
}

/** Layout for wide screens, with a column for each site and a row for each role. */
function Matrix({ table: { sites, rows }, managers, cluster }: PictureProps) {
  const style = { '--sites': Math.max(1, sites.length) } as React.CSSProperties
  return (
    <div className="topology" style={style}>
      {hasSites(sites) && (
        <>
          <span />
          {sites.map((site) => (
            <p key={site} className="topology-site">
              {site || 'No site'}
            </p>
          ))}
        </>
      )}
      <Tier title="Managers" note={quorum(cluster)} />
      <div className="topology-managers">
        {sites.map((site) => (
          <div key={site}>
            {managers
              .filter((node) => node.site === site)
              .map((node) => (
                <NamedNode key={node.id} node={node} leads={node.name === cluster?.leader} />
              ))}
          </div>
        ))}
      </div>
      {rows.map((row) => [
        <Tier key={row.role} title={row.title} note={row.note} />,
        ...row.places.map((place, i) => (
          <Cell key={`${row.role} ${sites[i]}`} place={place} role={row.role} title={row.title} site={sites[i]!} />
        )),
      ])}
    </div>
  )
}

/** Layout for narrow screens, with one band for each site. */
function Bands({ table: { sites, rows }, managers, cluster }: PictureProps) {
  return (
    <div className="bands">
      {sites.map((site, i) => (
        <div key={site} className="band">
          {hasSites(sites) && <p className="topology-site">{site || 'No site'}</p>}
          <div className="band-managers">
            {managers
              .filter((node) => node.site === site)
              .map((node) => (
                <NamedNode key={node.id} node={node} leads={node.name === cluster?.leader} />
              ))}
          </div>
          <div className="band-cells">
            {rows
              .filter((row) => row.places[i]!.total > 0)
              .map((row) => (
                <Cell key={row.role} place={row.places[i]!} role={row.role} title={row.title} site={site} showRole />
              ))}
          </div>
        </div>
      ))}
    </div>
  )
}

function quorum(cluster: Cluster | undefined): string {
  if (!cluster) return '\u00a0'
  const voters = cluster.members.filter((member) => member.voter).length
  return `${Math.floor(voters / 2) + 1} of ${voters} must run`
}

function Tier({ title, note }: { title: string; note: string }) {
  return (
    <div className="topology-tier">
      <b>{title}</b>
      <span>{note}</span>
    </div>
  )
}

/** A node with its name and state. */
function NamedNode({ node, leads }: { node: Node; leads: boolean }) {
  const look = nodeLook(node)
  return (
    <Link
      to="/nodes"
      search={{ node: node.name }}
      className={leads ? 'named is-leader' : 'named'}
      title={`${look.word}${leads ? ', leader' : ''}`}
    >
      {leads && node.status === 'online' ? (
        <IconCrown size={15} stroke={1.7} aria-hidden="true" />
      ) : (
        <StateMark look={look} />
      )}
      {node.name}
      <span className="visually-hidden">
        {look.word}
        {leads && ', leader'}
      </span>
    </Link>
  )
}

interface CellProps {
  place: NodeGroup
  role: string
  title: string
  site: string
  /** Shows the role in the cell, for layouts without row titles. */
  showRole?: boolean
}

function Cell({ place, role, title, site, showRole }: CellProps) {
  if (place.total === 0) return <span className="cell-none" />
  if (place.nodes) {
    return (
      <div className="cell-few">
        {showRole && <span className="cell-title">{title}</span>}
        {place.nodes.map((node) => (
          <NamedNode key={node.id} node={node} leads={false} />
        ))}
      </div>
    )
  }
  const { offline, degraded } = place.by
  return (
    <Link to="/nodes" search={site ? { role, site } : { role }} className={offline > 0 ? 'cell is-bad' : 'cell'}>
      {showRole && <span className="cell-title">{title}</span>}
      <span className="cell-head">
        <b>{count(place.total)}</b>
        <span className="visually-hidden">
          {title.toLowerCase()} {site && `in ${site}`}
        </span>
        <span>
          {offline > 0 && (
            <span className="tone-red">
              <StateMark look={nodeStates.offline} /> {count(offline)}
              <span className="visually-hidden">offline</span>
            </span>
          )}
          {degraded > 0 && (
            <span className="tone-amber">
              <StateMark look={nodeStates.degraded} /> {count(degraded)}
              <span className="visually-hidden">degraded</span>
            </span>
          )}
        </span>
      </span>
      <Dots place={place} />
    </Link>
  )
}

const dotRows = 4
const dotColumns = 25

/** One dot for each node, or for several if there are many. Every state that occurs gets at least one. */
function Dots({ place }: { place: NodeGroup }) {
  const shares = distributeMarks(
    stateOrder.map((key) => ({ key, count: place.by[key] })),
    dotRows * dotColumns,
  )
  const tones = shares.flatMap(({ key, marks }) => Array.from({ length: marks }, () => nodeStates[key].tone))
  return (
    <svg className="dots" viewBox={`0 0 ${dotColumns * 5} ${dotRows * 5}`} aria-hidden="true">
      {tones.map((tone, i) => (
        <rect
          key={i}
          className={`dot tone-${tone}`}
          x={Math.floor(i / dotRows) * 5}
          y={(i % dotRows) * 5}
          width={4}
          height={4}
          rx={0.8}
        />
      ))}
    </svg>
  )
}
