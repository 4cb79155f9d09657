import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useLayoutEffect, useRef } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Conflict } from '../../api/types'
import { useSend } from '../../components/form/useSend'
import { Action } from '../../components/page/Action'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { changedText, fieldsAtOrigin, kindLabel } from '../../components/sesam/sync'
import { capitalise, plural } from '../../text/format'

/**
 * Time in ms after the list has moved during which clicks are ignored, because they were meant for the
 * previous entry.
 */
const ignoreClicksMs = 600

/** Lists conflicts with the versions of all origins side by side. Renders nothing if there are none. */
export function Conflicts() {
  const cannotRead = useDisabledReason('users:read')
  const query = useQuery({
    queryKey: [...keys.all('sync'), 'conflicts'],
    queryFn: () => unwrap(api.GET('/v1/sync/conflicts')),
    refetchInterval: 5000,
    enabled: cannotRead === undefined,
  })
  const movedAt = useRef(0)
  const order = query.data?.items.map(keyOf).join()
  useLayoutEffect(() => {
    movedAt.current = performance.now()
  }, [order])
  if (query.error) return <ErrorPanel problem={asProblem(query.error)} onRetry={() => void query.refetch()} />
  if (!query.data || query.data.total === 0) return null
  return (
    <section className="card conflicts" aria-label="Conflicts">
      <h2>{capitalise(plural(query.data.total, 'conflict'))} to resolve</h2>
      {query.data.items.map((conflict) => (
        <ConflictDetails
          key={keyOf(conflict)}
          conflict={conflict}
          acceptsClicks={() => performance.now() - movedAt.current >= ignoreClicksMs}
        />
      ))}
    </section>
  )
}

/** Returns the minimum width in px of a table with this many origins. Two must fit on a phone. */
export function widthFor(origins: number): number {
  return 80 + 110 * origins
}

/** Returns one side for each version, with the other servers that have it. Fifty columns could not be read. */
export function distinctSides({ sides }: Pick<Conflict, 'sides'>) {
  const versions = new Map<string, Conflict['sides'][number] & { equal: string[] }>()
  for (const side of sides) {
    const key = side.origin === 'cluster' ? '' : JSON.stringify(side.facts)
    const first = versions.get(key)
    if (first) first.equal.push(side.origin)
    else versions.set(key, { ...side, equal: [] })
  }
  return [...versions.values()]
}

function keyOf({ kind, name }: Conflict): string {
  return `${kind}/${name}`
}

function ConflictDetails({ conflict, acceptsClicks }: { conflict: Conflict; acceptsClicks: () => boolean }) {
  const queries = useQueryClient()
  const { busy, problem, send } = useSend()
  const cannotWriteUsers = useDisabledReason('users:write')
  const cannotWriteGroups = useDisabledReason('groups:write')
  const cannotResolve =
    cannotWriteUsers ?? (conflict.kind === 'user' || conflict.kind === 'credential' ? undefined : cannotWriteGroups)
  const { kind, name, index } = conflict
  const sides = distinctSides(conflict)
  const resolve = (take: string) =>
    void send(async (requestKey) => {
      await unwrap(
        api.POST('/v1/sync/conflicts/resolve', {
          body: { kind, name, take, index },
          headers: { 'Bcm-Request-Id': requestKey },
        }),
      )
      await queries.invalidateQueries({ queryKey: keys.all('sync') })
      notifySuccess(
        `Conflict resolved: ${kindLabel(kind)} ${name} uses the version of ` +
          `${take === 'cluster' ? 'the cluster' : take}.`,
      )
    })
  const columns = sides.map((side) => fieldsAtOrigin(kind, side.facts))
  const rows = (columns[0] ?? []).map(({ field }, row) => ({
    field,
    values: columns.map((column) => column[row]?.value ?? '–'),
  }))
  return (
    <section className="conflicts-one" aria-label={`${kindLabel(kind)} ${name}`}>
      <p>
        <b>{name}</b> <span className="cell-muted">{kindLabel(kind)}</span>
      </p>
      <table className="beside" style={{ minWidth: widthFor(sides.length) }}>
        <thead>
          <tr>
            <th scope="col">Field</th>
            {sides.map((side) => (
              <th key={side.origin} scope="col">
                {side.origin === 'cluster' ? 'Cluster' : side.origin}
                {side.equal.length > 0 && <span title={side.equal.join(', ')}> and {side.equal.length} more</span>}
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
          <tr>
            <th scope="row">Resolve</th>
            {sides.map((side) => (
              <td key={side.origin}>
                <Action
                  onClick={() => acceptsClicks() && resolve(side.origin)}
                  disabledReason={
                    busy
                      ? 'Being resolved.'
                      : side.facts === null && side.origin !== 'cluster'
                        ? 'Missing on this server. To delete it, remove it from the cluster.'
                        : cannotResolve
                  }
                >
                  Use {side.origin === 'cluster' ? 'cluster' : side.origin} version
                </Action>
              </td>
            ))}
          </tr>
        </tbody>
      </table>
      {problem && <p className="form-error">{problem.message}</p>}
    </section>
  )
}
