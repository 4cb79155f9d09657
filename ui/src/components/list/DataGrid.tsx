import { useVirtualizer } from '@tanstack/react-virtual'
import { type ReactNode, useEffect, useId, useMemo, useRef, useState } from 'react'
import type { List } from '../../api/list'
import { count, plural, pluralOf } from '../../text/format'
import { useDelayed, useNarrow } from '../hooks'
import { Empty } from '../page/Empty'
import { ErrorPanel } from '../page/ErrorPanel'
import { notifyError } from '../page/notify'
import { saveCsv } from '../page/saveFile'
import type { Column } from './column'
import { checkboxWidth, fitColumns, useWidth } from './fitColumns'
import { GridHead, nextSort, SortSelect } from './GridHead'
import { GridRow } from './GridRow'
import { useGridKeys } from './gridKeys'
import { useAllRows } from './useAllRows'
import type { Selection } from './useSelection'
import './grid.css'

interface Props<T extends { id: string }> {
  /** What a row is called, in the singular. */
  noun: string
  list: List<T>
  columns: Column<T>[]
  /** Renders a row on narrow screens. */
  card: (row: T) => ReactNode
  nameOf: (row: T) => string
  /** Returns the rows for "Save as CSV", if they differ from those of the list. */
  csvRows?: (rows: T[]) => Promise<object[]>
  sort: string
  onSort: (sort: string) => void
  /** For lists with bulk actions. */
  selection?: Pick<Selection<T>, 'ids' | 'select'>
  /** Whether a row is read-only and therefore can't be selected. */
  isReadOnly?: (row: T) => boolean
  onOpen: (row: T) => void
  /** Id of the row whose details are open. */
  openedId?: string
  filtered: boolean
  onClear: () => void
  /** Shown when the list is empty without any filter. */
  empty: ReactNode
}

/** Browsers limit the height of an element. Users reach further rows by filtering. */
const maxRows = 250_000

const noSelection: ReadonlySet<string> = new Set()

/**
 * A table of any length. Only visible rows are in the document, and further rows
 * are loaded while scrolling. The height always covers all rows: if it changed
 * during loading, the scroll position would jump.
 */
export function DataGrid<T extends { id: string }>(props: Props<T>) {
  const { list, noun, sort } = props
  const { ids: selected = noSelection, select: onSelect } = props.selection ?? {}
  const id = useId()
  const scroller = useRef<HTMLDivElement>(null)
  const selectable = onSelect !== undefined

  const width = useWidth(scroller)
  const fittingColumns = useMemo(
    () => fitColumns(props.columns, { width, selectable, sort }),
    [props.columns, width, selectable, sort],
  )
  const narrow = useNarrow() || !fittingColumns
  const columns = fittingColumns ?? props.columns

  const [cursor, setCursor] = useState(-1)
  const height = narrow ? 68 : 42
  const rows = Math.min(list.total, maxRows)
  const virtual = useVirtualizer({
    count: rows,
    getScrollElement: () => scroller.current,
    estimateSize: () => height,
    measureElement: (row) => Math.max(height, row.getBoundingClientRect().height), // a long cause needs more
    overscan: 8,
    scrollPaddingStart: narrow ? 0 : 36,
  })
  useEffect(() => virtual.measure(), [virtual, height])

  const items = virtual.getVirtualItems()
  const last = items.at(-1)?.index ?? 0
  const { loadUpTo } = list
  const { waiting, withAllRows } = useAllRows(list)
  const lastWanted = waiting ? list.total - 1 : last
  useEffect(() => loadUpTo(lastWanted), [loadUpTo, lastWanted])

  // Rows keep their first callbacks, so those must read the present values.
  const latest = useRef({ rows: list.rows, selected, toggled: 0 })
  latest.current = { ...latest.current, rows: list.rows, selected }
  const selectableIds = (rows: T[]) => rows.filter((row) => !props.isReadOnly?.(row)).map((row) => row.id)
  const toggle = (index: number, range = false) => {
    const { rows, selected, toggled } = latest.current
    const from = range ? toggled : index
    const next = new Set(selected)
    for (const id of selectableIds(rows.slice(Math.min(from, index), Math.max(from, index) + 1)))
      if (range || !next.delete(id)) next.add(id)

    latest.current.toggled = index
    onSelect?.(next)
  }
  const keys = useGridKeys({
    rows,
    columns: narrow ? 0 : columns.length,
    page: Math.max(1, Math.floor((scroller.current?.clientHeight ?? 420) / height) - 2),
    cursor,
    onMove: (index) => {
      setCursor(index)
      if (index >= 0) virtual.scrollToIndex(index)
    },
    onOpen: (index) => list.rows[index] && props.onOpen(list.rows[index]),
    onSelect: (index) => toggle(index),
    onHead: (index) => {
      const field = columns[index]?.sort
      if (field) props.onSort(nextSort(sort, field))
    },
    onLeave: () => (selected.size > 0 ? onSelect?.(noSelection) : setCursor(-1)),
  })
  // aria-activedescendant must name an element that exists, and a filter may have removed the row.
  const cursorRowId = items.some((item) => item.index === cursor) ? `${id}-r${cursor}` : undefined
  const activeDescendantId = keys.head >= 0 ? `${id}-h${keys.head}` : cursorRowId

  const showLoading = useDelayed(list.loading, 150)
  const template = {
    '--columns': [...(onSelect ? [`${checkboxWidth}px`] : []), ...columns.map((c) => c.width)].join(' '),
  } as React.CSSProperties
  return (
    <div className="grid-frame" style={template}>
      <div
        ref={scroller}
        className={list.stale ? 'grid grid-stale' : 'grid'}
        role="grid"
        tabIndex={0}
        aria-label={pluralOf(noun)}
        aria-rowcount={list.total + 1}
        aria-colcount={columns.length + (onSelect ? 1 : 0)}
        aria-multiselectable={onSelect ? 'true' : undefined}
        aria-activedescendant={activeDescendantId}
        aria-busy={list.loading || list.stale}
        onKeyDown={keys.onKeyDown}
        onFocus={() => list.postponeRefresh(true)}
        onBlur={() => list.postponeRefresh(false)}
        onPointerEnter={() => list.postponeRefresh(true)}
        onPointerLeave={(e) => list.postponeRefresh(e.currentTarget.contains(document.activeElement))}
      >
        <GridHead
          id={id}
          columns={columns}
          sort={sort}
          onSort={props.onSort}
          focusedColumn={keys.head}
          hidden={narrow}
          selectable={selectable}
        />
        <div className="grid-body" role="rowgroup" style={{ height: virtual.getTotalSize() }}>
          {items.map((item) => (
            <GridRow
              key={item.key}
              id={`${id}-r${item.index}`}
              row={list.rows[item.index]}
              index={item.index}
              top={item.start}
              measure={virtual.measureElement}
              height={height}
              columns={columns}
              card={narrow ? props.card : undefined}
              nameOf={props.nameOf}
              current={item.index === cursor && keys.head < 0}
              opened={list.rows[item.index]?.id === props.openedId}
              gone={list.gone.has(list.rows[item.index]?.id ?? '')}
              selectable={selectable}
              readOnly={list.rows[item.index] !== undefined && props.isReadOnly?.(list.rows[item.index]!) === true}
              selected={selected.has(list.rows[item.index]?.id ?? '')}
              onToggle={toggle}
              onOpen={(row) => {
                setCursor(item.index)
                props.onOpen(row)
              }}
            />
          ))}
        </div>
        {showLoading && <Skeletons columns={columns.length} height={height} selectable={selectable} />}
      </div>
      {!list.loading && list.total === 0 && !list.problem && (
        <div className="grid-over">
          {props.filtered ? (
            <Empty title={`No ${pluralOf(noun)} match these filters`} action="Clear filters" onAction={props.onClear} />
          ) : (
            props.empty
          )}
        </div>
      )}
      {list.problem && (
        <div className={list.rows.length === 0 ? 'grid-over' : 'grid-problem'}>
          <ErrorPanel problem={list.problem} onRetry={list.refresh} />
        </div>
      )}
      <GridFoot
        noun={noun}
        list={list}
        first={virtual.range?.startIndex ?? 0}
        last={virtual.range?.endIndex ?? 0}
        selectable={selectable}
      >
        {narrow && list.total > 1 && <SortSelect columns={columns} sort={sort} onSort={props.onSort} />}
        {list.total > 0 && (
          <span className="grid-all" aria-busy={waiting}>
            {onSelect && (
              <button
                type="button"
                className="link-button"
                onClick={() => withAllRows((rows) => onSelect(new Set(selectableIds(rows))))}
              >
                Select all
              </button>
            )}
            <button
              type="button"
              className="link-button"
              onClick={() =>
                withAllRows((rows) =>
                  props.csvRows
                    ? void props.csvRows(rows).then(saveCsv, (thrown) => notifyError('The list was not saved', thrown))
                    : saveCsv(rows),
                )
              }
            >
              Save as CSV
            </button>
          </span>
        )}
      </GridFoot>
    </div>
  )
}

function Skeletons({ columns, height, selectable }: { columns: number; height: number; selectable: boolean }) {
  return (
    <div className="grid-skeletons" aria-hidden="true">
      {Array.from({ length: 12 }, (_, row) => (
        <div key={row} className="grid-row" style={{ height }}>
          {selectable && <span />}
          {Array.from({ length: columns }, (_, column) => (
            <span key={column} className="skeleton" />
          ))}
        </div>
      ))}
    </div>
  )
}

interface FootProps {
  noun: string
  list: List<unknown>
  first: number
  last: number
  selectable: boolean
  children: ReactNode
}

function GridFoot({ noun, list, first, last, selectable, children }: FootProps) {
  const shown = Math.min(last + 1, list.total)
  const all = plural(list.total, noun)
  return (
    <div className="grid-foot">
      <span role="status">
        {list.total > 0 &&
          (first === 0 && shown === list.total ? all : `${count(first + 1)}–${count(shown)} of ${all}`)}
        {list.total > maxRows && `. Filter the list to see rows after the first ${count(maxRows)}.`}
      </span>
      {children}
      {list.moved > 0 && (
        <button type="button" className="grid-moved" onClick={list.refresh}>
          Show {plural(list.moved, 'change')}
        </button>
      )}
      <span className="grid-hints" aria-hidden="true">
        <kbd>↑</kbd> <kbd>↓</kbd> move <kbd>Enter</kbd> open{' '}
        {selectable && (
          <>
            <kbd>Space</kbd> select{' '}
          </>
        )}
        <kbd>/</kbd> search
      </span>
    </div>
  )
}
