import { type KeyboardEvent, useState } from 'react'

interface Options {
  rows: number
  /** Number of column titles the cursor can reach; 0 if they are hidden. */
  columns: number
  /** Number of rows that Page Up and Page Down move by. */
  page: number
  cursor: number
  onMove: (index: number) => void
  onOpen: (index: number) => void
  onSelect: (index: number) => void
  onHead: (column: number) => void
  onLeave: () => void
}

/** Returns the row that a key moves the cursor to, or undefined for other keys. */
export function targetRow(key: string, cursor: number, rows: number, page: number): number | undefined {
  const clamp = (index: number) => Math.max(0, Math.min(rows - 1, index))
  switch (key) {
    case 'ArrowDown':
    case 'j':
      return clamp(cursor + 1)
    case 'ArrowUp':
    case 'k':
      return clamp(cursor - 1)
    case 'PageDown':
      return clamp(cursor + page)
    case 'PageUp':
      return clamp(cursor - page)
    case 'Home':
      return 0
    case 'End':
      return rows - 1
    default:
      return undefined
  }
}

/**
 * Keyboard control of a list. The list is one tab stop with its own cursor. Up
 * from the first row leads to the column titles, where left and right select one.
 */
export function useGridKeys(o: Options) {
  const [head, setHead] = useState(-1)

  const handleHeaderKey = (key: string): boolean => {
    if (key === 'ArrowRight') setHead(Math.min(o.columns - 1, head + 1))
    else if (key === 'ArrowLeft') setHead(Math.max(0, head - 1))
    else if (key === 'Enter' || key === ' ') o.onHead(head)
    else if (key === 'ArrowDown' || key === 'Escape') setHead(-1)
    else return false
    return true
  }

  const handleRowKey = (key: string): boolean => {
    if ((key === 'ArrowUp' || key === 'k') && o.cursor === 0 && o.columns > 0) {
      setHead(0)
      return true
    }
    const to = targetRow(key, o.cursor, o.rows, o.page)
    if (to !== undefined) {
      if (o.rows > 0) o.onMove(to)
    } else if (key === 'Enter' && o.cursor >= 0) o.onOpen(o.cursor)
    else if ((key === ' ' || key === 'x') && o.cursor >= 0) o.onSelect(o.cursor)
    else if (key === 'Escape') o.onLeave()
    else return false
    return true
  }

  const onKeyDown = (event: KeyboardEvent) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return
    if (event.target instanceof HTMLInputElement && event.key === ' ') return // the checkbox handles the key itself
    if (head >= 0 ? handleHeaderKey(event.key) : handleRowKey(event.key)) {
      event.preventDefault()
      event.stopPropagation()
    }
  }
  return { head, onKeyDown }
}
