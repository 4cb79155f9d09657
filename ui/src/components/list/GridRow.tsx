import { memo, type ReactNode } from 'react'
import type { Column } from './column'

interface Props<T> {
  id: string
  row: T | undefined
  index: number
  top: number
  /** The least height. */
  height: number
  measure: (row: Element | null) => void
  columns: Column<T>[]
  card: ((row: T) => ReactNode) | undefined
  nameOf: (row: T) => string
  current: boolean
  opened: boolean
  gone: boolean
  selectable: boolean
  /** The row can't be selected. */
  readOnly: boolean
  selected: boolean
  /** With range, all rows from the one that was toggled last are selected. */
  onToggle: (index: number, range: boolean) => void
  onOpen: (row: T) => void
}

type RowFlags = Record<'selected' | 'current' | 'opened' | 'gone', boolean>

function classes(props: RowFlags): string {
  const names = ['grid-row']
  if (props.selected) names.push('is-selected')
  if (props.current) names.push('is-current')
  if (props.opened) names.push('is-opened')
  if (props.gone) names.push('is-gone')
  return names.join(' ')
}

/** One row of a list: cells, a card on narrow screens, or a placeholder while loading. */
function Row<T extends { id: string }>(props: Props<T>) {
  const { row, columns, card } = props
  const position = {
    ref: props.measure,
    'data-index': props.index,
    style: { minHeight: props.height, transform: `translateY(${props.top}px)` },
  }
  if (!row) {
    return (
      <div role="row" id={props.id} aria-rowindex={props.index + 2} className="grid-row" {...position}>
        {props.selectable && <span role="gridcell" />}
        {columns.map((column) => (
          <span key={column.id} role="gridcell" className="skeleton" aria-label="Loading" />
        ))}
      </div>
    )
  }
  return (
    <div
      role="row"
      id={props.id}
      data-id={row.id}
      aria-rowindex={props.index + 2}
      aria-selected={props.selectable && !props.readOnly ? props.selected : undefined}
      className={`${classes(props)}${card ? ' grid-card' : ''}${props.selectable ? '' : ' is-plain'}`}
      {...position}
      onClick={() => props.onOpen(row)}
    >
      {props.selectable && (
        <span role="gridcell" className="grid-box" onClick={(e) => e.stopPropagation()}>
          {!props.readOnly && (
            <input
              type="checkbox"
              tabIndex={-1}
              aria-label={`Select ${props.nameOf(row)}`}
              checked={props.selected}
              onChange={(e) => props.onToggle(props.index, (e.nativeEvent as MouseEvent).shiftKey)}
            />
          )}
        </span>
      )}
      {card ? (
        <span role="gridcell" className="grid-card-body">
          {card(row)}
        </span>
      ) : (
        columns.map((column) => (
          <span key={column.id} role="gridcell" className="grid-cell" data-column={column.id}>
            {column.cell(row)}
          </span>
        ))
      )}
    </div>
  )
}

export const GridRow = memo(Row, (a, b) =>
  (Object.keys(a) as (keyof typeof a)[]).every((key) => key === 'onToggle' || key === 'onOpen' || a[key] === b[key]),
) as typeof Row
