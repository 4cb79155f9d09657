import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import type { ClientMove } from '../../api/types'
import { count, plural } from '../../text/format'
import { ShowMore } from '../list/ShowMore'
import { Ago } from '../page/Ago'
import { Card } from '../page/Card'
import { ErrorPanel } from '../page/ErrorPanel'
import { useServers } from '../sesam/servers'
import { StateBadge } from '../status/StateBadge'
import { lookOf, moveStates } from '../status/states'
import { MoveButton } from './MoveDialog'
import './moves.css'

/** Returns how often to read moves, in ms. The event stream does not report them. */
export function pollInterval(moves: (ClientMove | undefined)[] = []): number {
  return moves.some((move) => move && move.status !== 'done') ? 2000 : 30_000
}

async function movesOf(server: string, next?: string): Promise<ClientMove[]> {
  const page = await unwrap(api.GET('/v1/moves', { params: { query: { node: [server], limit: 1000, next } } }))
  return page.next ? [...page.items, ...(await movesOf(server, page.next))] : page.items
}

/** Counts the moves from and to a server, and lists those that are unfinished or have a warning. */
export function MovesCard({ server }: { server: string }) {
  const { data = [], error } = useQuery({
    queryKey: keys.top('moves', { server }),
    queryFn: () => movesOf(server),
    enabled: useRight('data:read'),
    refetchInterval: ({ state }) => pollInterval(state.data),
  })
  const draining = useServers().flatMap(({ name, mode }) => (mode === 'draining' ? name : []))
  if (data.length === 0 && !error) return null

  const groups = Object.entries(moveStates)
    .map(([status, { word }]) => ({ word, moves: data.filter((move) => move.status === status) }))
    .filter(({ moves }) => moves.length > 0)
  const listed = groups.flatMap(({ moves }) => moves).filter((move) => move.status !== 'done' || move.detail)
  // Repeating all of any other server would also move the clients that are meant to stay.
  const drain = data.find(({ status, from, to }) => status === 'failed' && (from === to || draining.includes(from)))
  const repeatAll = drain && (
    <MoveButton from={drain.from} to={drain.to} size="compact-sm">
      Repeat all of {drain.from}…
    </MoveButton>
  )

  return (
    <Card title="Moves" action={repeatAll}>
      <div className="card-stack">
        {error && <ErrorPanel problem={asProblem(error)} />}
        <p>{groups.map(({ word, moves }) => `${count(moves.length)} ${word.toLowerCase()}`).join(', ')}</p>
        <ShowMore items={listed}>{(shown) => shown.map((move) => <MoveRow key={move.id} move={move} />)}</ShowMore>
      </div>
    </Card>
  )
}

/** Shows the progress of one move. A move that fails or waits can be repeated. */
export function MoveRow({ move }: { move: ClientMove }) {
  const { client, from, to, tasks, status, detail, advice } = move
  const source = move.former.includes(from) ? from : to // the old server may have been removed

  return (
    <div className="move-row">
      <StateBadge look={lookOf(moveStates, status)} />
      <p>
        <b>{client}</b> {from === to ? 'back' : `from ${from}`} to {to}
        {detail && `: ${detail}`}. {advice && `${advice}. `}
        <span className="cell-muted">
          {tasks.filter((task) => task.backed_up).length} of {plural(tasks.length, 'task')} backed up,{' '}
          <Ago at={move.updated_at} />
        </span>
      </p>
      {(status === 'failed' || status === 'waiting') && (
        <MoveButton from={source} client={client} to={to} size="compact-sm">
          Repeat…
        </MoveButton>
      )}
    </div>
  )
}
