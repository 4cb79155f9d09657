import { ShowMore } from '../list/ShowMore'
import { kindLabel } from './sync'
import './sync.css'

interface Props {
  title: string
  objects: { name: string; kind?: string; summary?: string; reason?: string; note?: string }[]
}

/** Lists the objects of a preview, those with a warning first. Renders nothing if there are none. */
export function ObjectNotes({ title, objects }: Props) {
  if (objects.length === 0) return null
  return (
    <div className="steps-kind">
      <h3>{title}</h3>
      <ShowMore items={objects.toSorted((a, b) => Number(!a.note) - Number(!b.note))}>
        {(shown) => (
          <ul>
            {shown.map(({ name, kind, summary, reason, note }, at) => (
              <li key={at}>
                <b>{name}</b> {kind && <span className="cell-muted">{kindLabel(kind)}:</span>} {summary ?? reason}
                {note && <p className="cell-warn">{note}</p>}
              </li>
            ))}
          </ul>
        )}
      </ShowMore>
    </div>
  )
}
