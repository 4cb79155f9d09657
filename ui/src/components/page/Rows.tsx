import type { UseQueryResult } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { asProblem } from '../../api/problem'
import type { Page } from '../../api/types'
import { count } from '../../text/format'
import { ErrorPanel } from './ErrorPanel'
import './cards.css'

interface RowsProps<T> {
  list: UseQueryResult<Page<T>>
  empty: string
  children: (item: T) => ReactNode
}

/** The first rows of a list, for a card. Each row has three cells, and perhaps a paragraph. */
export function Rows<T extends { id: string }>({ list: { data, error, refetch }, empty, children }: RowsProps<T>) {
  if (error) return <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />
  if (!data) return <p className="cell-muted">Loading…</p>
  if (data.total === 0) return <p className="cell-muted">{empty}</p>

  return (
    <>
      <ul className="rows card-rows">
        {data.items.map((item) => (
          <li key={item.id}>{children(item)}</li>
        ))}
      </ul>
      {data.total > data.items.length && <p className="cell-muted">and {count(data.total - data.items.length)} more</p>}
    </>
  )
}
