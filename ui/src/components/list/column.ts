import type { ReactNode } from 'react'

export interface Column<T> {
  id: string
  title: string
  /** Track size of the CSS grid. */
  width: string
  /** Keeps the column in windows that have no room for all. */
  essential?: boolean
  /** The API's field to sort by. Columns without one can't be sorted. */
  sort?: string
  cell: (row: T) => ReactNode
}
