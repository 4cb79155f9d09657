import type { AccessChange } from '../../api/types'
import { capitalise, plural } from '../../text/format'
import { ShowMore } from '../list/ShowMore'
import { mergeServers, ServerNames } from './ServerNames'
import { kindLabel } from './sync'
import './sync.css'

/** Previews whose access changes where. Gains come first. */
export function AccessChanges({ people = [] }: { people?: AccessChange[] }) {
  if (people.length === 0) return <p className="cell-muted">No account gains or loses access.</p>

  const gains = people.filter(({ gain }) => gain)
  const others = people.filter(({ gain }) => !gain)
  return (
    <>
      {gains.length > 0 && <Changes title="May gain access" changes={gains} />}
      {others.length > 0 && <Changes title="Losses and other changes" changes={others} />}
    </>
  )
}

function Changes({ title, changes }: { title: string; changes: AccessChange[] }) {
  const rows = mergeServers(changes, ({ server, ...rest }) => [server === 'cluster', rest])
  return (
    <ShowMore items={rows}>
      {(shown) => (
        <table className="access-changes">
          <caption>
            {title}: {plural(changes.length, 'account')}
          </caption>
          <thead>
            <tr>
              {['Who and where', 'Before', 'After'].map((head) => (
                <th key={head} scope="col">
                  {head}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map(({ kind, name, server, servers, before, after, gains, losses, note }) => (
              <tr key={`${kind}/${name}/${server}`}>
                <th scope="row">
                  <b>{name}</b> {kind !== 'user' && kindLabel(kind)}
                  <div>{server === 'cluster' ? 'in the grid' : <ServerNames servers={servers} />}</div>
                </th>
                <td>{before}</td>
                <td>
                  {after}
                  {gains.length > 0 && <p className="cell-warn">Gains: {gains.join(', ')}</p>}
                  {losses.length > 0 && <p>Loses: {losses.join(', ')}</p>}
                  {note && <p className="cell-muted">{capitalise(note)}</p>}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </ShowMore>
  )
}
