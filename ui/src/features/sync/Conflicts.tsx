import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { asProblem } from '../../api/problem'
import { useDisabledReason } from '../../api/session'
import type { Conflict } from '../../api/types'
import { ShowMore } from '../../components/list/ShowMore'
import { Action } from '../../components/page/Action'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { DecisionDialog } from '../../components/sesam/DecisionDialog'
import { type Decision, decisionText, useConflicts, type Verb } from '../../components/sesam/decisions'
import { mergeServers, ServerNames } from '../../components/sesam/ServerNames'
import { changedText, fieldsAtOrigin, kindLabel } from '../../components/sesam/sync'
import { capitalise, plural } from '../../text/format'

/** Lists conflicts with the versions of all origins side by side. Renders nothing if there are none. */
export function Conflicts() {
  const [decision, setDecision] = useState<Decision>()
  const query = useConflicts(!decision)
  if (query.error) return <ErrorPanel problem={asProblem(query.error)} onRetry={() => void query.refetch()} />
  if (!query.data || query.data.total === 0) return null
  return (
    <section className="card conflicts" aria-label="Conflicts">
      <h2>{capitalise(plural(query.data.total, 'conflict'))} to resolve</h2>
      <p className="cell-muted">
        To decide about many users at once, select them under{' '}
        <Link to="/people" search={{ differs: 'true' }}>
          People
        </Link>
        .
      </p>
      <ShowMore items={query.data.items}>
        {(shown) =>
          shown.map((one) => <ConflictDetails key={`${one.kind}/${one.name}`} conflict={one} onDecide={setDecision} />)
        }
      </ShowMore>
      <DecisionDialog decision={decision} onClose={() => setDecision(undefined)} />
    </section>
  )
}

/** Returns the minimum width in px of a table with this many origins. Two must fit on a phone. */
export function widthFor(origins: number): number {
  return 80 + 110 * origins
}

/** Returns one side for each version and reason, with the servers that have it. */
export function distinctSides({ sides }: Pick<Conflict, 'sides'>) {
  return mergeServers(
    sides.map((side) => ({ ...side, server: side.origin })),
    ({ origin, facts, held, decisions }) => [origin === 'cluster', facts, held, decisions],
  )
}

/** Returns the decisions that the API offers for a side, for all its servers or for one. */
function decisionsOf({ kind, name }: Conflict, side: ReturnType<typeof distinctSides>[number]): Decision[] {
  const { servers, held, decisions = [] } = side
  const each = servers.map((server) => [server])
  return (decisions as Verb[]).map((verb) => {
    const choices = verb === 'take' || servers.length === 1 ? each : [servers, ...each]
    return { kind, verb, held, scopes: choices.map((origins) => ({ names: [name], origins })) }
  })
}

function ConflictDetails({ conflict, onDecide }: { conflict: Conflict; onDecide: (decision: Decision) => void }) {
  const cannotWriteUsers = useDisabledReason('users:write')
  const cannotWriteGroups = useDisabledReason('groups:write')
  const cannotResolve =
    cannotWriteUsers ?? (conflict.kind === 'user' || conflict.kind === 'credential' ? undefined : cannotWriteGroups)
  const { kind, name } = conflict
  const sides = distinctSides(conflict)
  const columns = sides.map((side) => fieldsAtOrigin(kind, side.facts))
  const rows = (columns[0] ?? []).map(({ field }, row) => ({
    field,
    values: columns.map((column) => column[row]?.value ?? '–'),
  }))
  return (
    <article className="conflicts-one" aria-label={`${kindLabel(kind)} ${name}`}>
      <p>
        <b>{name}</b> <span className="cell-muted">{kindLabel(kind)}</span>
      </p>
      <table className="beside" style={{ minWidth: widthFor(sides.length) }}>
        <thead>
          <tr>
            <th scope="col">Field</th>
            {sides.map((side) => (
              <th key={side.origin} scope="col">
                {side.origin === 'cluster' ? 'Cluster' : <ServerNames servers={side.servers} />}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows
            .filter(({ values }) => values.some((value) => value !== '–' && value !== 'none'))
            .map(({ field, values }) => (
              <tr key={field} className={new Set(values).size > 1 ? 'is-different' : undefined}>
                <th scope="row">{capitalise(field)}</th>
                {values.map((value, at) => (
                  <td key={sides[at]?.origin}>{value}</td>
                ))}
              </tr>
            ))}
          <tr>
            <th scope="row">Changed</th>
            {sides.map((side) => (
              <td key={side.origin}>{side.origin === 'cluster' || side.facts === null ? '–' : changedText(side)}</td>
            ))}
          </tr>
          {sides.some(({ reason }) => reason) && (
            <tr>
              <th scope="row">Reason</th>
              {sides.map(({ origin, reason = '' }) => (
                <td key={origin}>{capitalise(reason)}</td>
              ))}
            </tr>
          )}
          <tr>
            <th scope="row">Resolve</th>
            {sides.map((side) => (
              <td key={side.origin}>
                {decisionsOf(conflict, side).map((decision) => (
                  <Action key={decision.verb} onClick={() => onDecide(decision)} disabledReason={cannotResolve}>
                    {decisionText(decision).label}…
                  </Action>
                ))}
              </td>
            ))}
          </tr>
        </tbody>
      </table>
    </article>
  )
}
