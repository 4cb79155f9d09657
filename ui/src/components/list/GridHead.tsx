import { NativeSelect } from '@mantine/core'
import { IconArrowDown, IconArrowUp } from '../icons'
import type { Column } from './column'

interface Props<T> {
  id: string
  columns: Column<T>[]
  sort: string
  onSort: (sort: string) => void
  /** Index of the column under the keyboard cursor, or -1. */
  focusedColumn: number
  hidden: boolean
  selectable: boolean
}

/** People look for the largest first. */
const sizeFields = ['used', 'bytes']

/** Returns the new sort order after a click on a column. A second click reverses it. */
export function nextSort(sort: string, field: string): string {
  const [first, second] = sizeFields.includes(field) ? [`-${field}`, field] : [field, `-${field}`]
  return sort === first ? second : first
}

function sortDirection(sort: string, field: string | undefined): 'ascending' | 'descending' | 'none' | undefined {
  if (!field) return undefined
  if (sort === field) return 'ascending'
  return sort === `-${field}` ? 'descending' : 'none'
}

/** The column titles. A click or Enter sorts by the column. */
export function GridHead<T>({ id, columns, sort, onSort, focusedColumn, hidden, selectable }: Props<T>) {
  return (
    <div role="rowgroup" className={hidden ? 'grid-head visually-hidden' : 'grid-head'}>
      <div role="row" className="grid-row grid-titles" aria-rowindex={1}>
        {selectable && (
          <span role="columnheader" className="grid-box">
            <span className="visually-hidden">Selected</span>
          </span>
        )}
        {columns.map((column, index) => {
          const direction = sortDirection(sort, column.sort)
          const sorted = direction === 'ascending' || direction === 'descending'
          return (
            <span
              key={column.id}
              id={`${id}-h${index}`}
              role="columnheader"
              aria-sort={direction}
              className={`grid-title${sorted ? ' is-sorted' : ''}${index === focusedColumn ? ' is-current' : ''}`}
            >
              {column.sort ? (
                <button type="button" tabIndex={-1} onClick={() => onSort(nextSort(sort, column.sort!))}>
                  {column.title}
                  {direction === 'ascending' && <IconArrowUp size={14} aria-hidden="true" />}
                  {direction === 'descending' && <IconArrowDown size={14} aria-hidden="true" />}
                </button>
              ) : (
                column.title
              )}
            </span>
          )
        })}
      </div>
    </div>
  )
}

/** Sorts a list that shows cards, which have no column titles. */
export function SortSelect<T>({ columns, sort, onSort }: Pick<Props<T>, 'columns' | 'sort' | 'onSort'>) {
  const orders = columns.flatMap(({ title, sort: field }) =>
    field
      ? [
          { value: field, label: `${title} ↑` },
          { value: `-${field}`, label: `${title} ↓` },
        ]
      : [],
  )
  if (orders.length === 0) return null
  if (!orders.some(({ value }) => value === sort)) orders.unshift({ value: sort, label: 'Sort by…' })

  return (
    <NativeSelect
      size="xs"
      my={4}
      aria-label="Sort by"
      data={orders}
      value={sort}
      onChange={(e) => onSort(e.target.value)}
    />
  )
}
