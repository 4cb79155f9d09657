import { type Named } from '../change/sendEach'
import { ShowMore } from '../list/ShowMore'

/** Names the objects that a confirmation is about. */
export function ObjectList({ objects }: { objects: Named[] }) {
  return (
    <ShowMore items={objects}>
      {(shown) => (
        <ul className="object-list" aria-label="Affected">
          {shown.map(({ id, name }) => (
            <li key={id}>{name}</li>
          ))}
        </ul>
      )}
    </ShowMore>
  )
}
