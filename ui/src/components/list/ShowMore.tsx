import { type ReactNode, useState } from 'react'
import { count } from '../../text/format'

const firstItems = 12

/** Shows the first items, and the others on request. */
export function ShowMore<T>({ items, children }: { items: T[]; children: (shown: T[]) => ReactNode }) {
  const [all, setAll] = useState(false)
  const shown = all ? items : items.slice(0, firstItems)
  return (
    <>
      {children(shown)}
      {shown.length < items.length && (
        <p>
          <button type="button" className="link-button" onClick={() => setAll(true)}>
            Show {count(items.length - shown.length)} more
          </button>
        </p>
      )}
    </>
  )
}
