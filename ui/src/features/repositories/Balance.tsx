import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Schemas } from '../../api/types'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { Action } from '../../components/page/Action'
import { useSearchState } from '../../components/page/useSearchState'
import { bytes, plural } from '../../text/format'
import { repositorySearch } from './search'

type Balance = Schemas['Balance']

/** A button that opens the share of each storage, and the moves that even them out. */
export function BalanceAction() {
  const [{ balance }, setSearch] = useSearchState(repositorySearch)
  const query = useQuery({
    queryKey: ['balance'],
    queryFn: () => unwrap(api.GET('/v1/balance')),
    enabled: balance !== '',
    refetchInterval: 3000,
  })

  return (
    <>
      <Action
        onClick={() => setSearch({ balance: 'open' }, { push: true })}
        disabledReason={useDisabledReason('nodes:read')}
      >
        Balance
      </Action>
      <DetailsDrawer
        name={balance}
        query={query}
        size={680}
        onClose={() => setSearch({ balance: '' }, { push: true })}
        title={() => 'Balance of the storages'}
      >
        {(data) => (
          <div className="drawer">
            <Summary balance={data} />
            <Shares storages={data.storages} />
            {data.moves.length > 0 && <Moves moves={data.moves} />}
          </div>
        )}
      </DetailsDrawer>
    </>
  )
}

const totalText = (total: Balance['open']) => `${plural(total.count, 'move')} (${bytes(total.bytes)})`

function Summary({ balance }: { balance: Balance }) {
  const { open, proposed, gain, automatic } = balance
  const cannotWrite = useDisabledReason('nodes:write')

  return (
    <>
      <p role="status">
        {open.count > 0 && `${totalText(open)} to go. `}
        {gain ? `With the moves, ${gain}.` : 'Nothing needs to move.'} Automatic moves are {automatic ? 'on' : 'off'}.
      </p>
      {proposed.count > 0 && (
        <div>
          <Action send={() => unwrap(api.POST('/v1/balance'))} disabledReason={cannotWrite}>
            Start {totalText(proposed)}
          </Action>
        </div>
      )}
    </>
  )
}

function Shares({ storages }: { storages: Balance['storages'] }) {
  const most = Math.max(100, ...storages.flatMap((s) => [s.data_share, s.traffic_share]))
  const cell = (amount: number, now: number, after: number) => (
    <td>
      {bytes(amount)} · {now} %{after !== now && <span className="cell-muted">, then {after} %</span>}
      <div className="share-bar" style={{ width: `${(100 * now) / most}%` }} />
    </td>
  )

  return (
    <>
      <h2>Shares</h2>
      <p className="cell-muted">100 % is an even share among the disks of a site. Buckets take no part.</p>
      <table className="plain-table balance-table" aria-label="Shares">
        <thead>
          <tr>
            <th>Storage</th>
            <th>Data</th>
            <th>Daily traffic</th>
          </tr>
        </thead>
        <tbody>
          {storages.map((s) => (
            <tr key={s.name}>
              <td>
                {s.name} <span className="cell-muted">{s.site}</span>
              </td>
              {cell(s.bytes, s.data_share, s.data_share_after)}
              {cell(s.daily_traffic, s.traffic_share, s.traffic_share_after)}
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}

function Moves({ moves }: { moves: Balance['moves'] }) {
  return (
    <>
      <h2>Moves</h2>
      <table className="plain-table balance-table" aria-label="Moves">
        <thead>
          <tr>
            <th>Repository</th>
            <th>Storages</th>
            <th>Status</th>
          </tr>
        </thead>
        <tbody>
          {moves.map((move) => (
            <tr key={`${move.repository}/${move.from}/${move.to}`}>
              <td>
                {move.repository} <span className="cell-muted">{bytes(move.bytes)}</span>
              </td>
              <td>
                {move.from} to {move.to}
              </td>
              <td>{move.detail ? `${move.status}: ${move.detail}` : move.status}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}
