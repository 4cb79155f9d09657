import { type RefObject, useLayoutEffect, useState } from 'react'

/** What decides whether a column is shown. */
interface Sized {
  /** Track size of the CSS grid. Its first length in px is the minimum. */
  width: string
  essential?: boolean
  sort?: string
}

// Column gap and row padding in px. They must match grid.css.
const gap = 12
const padding = 24

/** Width in px of the column with the checkboxes. */
export const checkboxWidth = 26

/** Number of leading columns that are always shown, because they name the row and its state. */
const essentialColumns = 2

function minimumWidth(columns: Sized[]): number {
  const widths = columns.map(({ width }) => Number(/(\d+)px/.exec(width)?.[1] ?? 0))

  return widths.reduce((sum, width) => sum + width + gap, padding - gap)
}

interface Space {
  /** Width of the list in px. */
  width: number
  selectable: boolean
  /** The field that the list is sorted by, with a leading "-" for descending order. */
  sort: string
}

/**
 * Returns the columns that fit into a list. It leaves out the others from the right, and the
 * sorted one last. If not even the essential ones fit, it returns undefined.
 */
export function fitColumns<C extends Sized>(columns: C[], { width, selectable, sort }: Space): C[] | undefined {
  const available = width - (selectable ? checkboxWidth + gap : 0)
  const isSorted = (column: C) => Number(column.sort === sort.replace(/^-/, ''))
  const optional = columns
    .slice(essentialColumns)
    .filter(({ essential }) => !essential)
    .sort((a, b) => isSorted(b) - isSorted(a))

  let shown = columns
  while (minimumWidth(shown) > available) {
    const dropped = optional.pop()
    if (!dropped) return undefined

    shown = shown.filter((column) => column !== dropped)
  }
  return shown
}

/** Returns the inner width of an element. It is infinite before the first measurement. */
export function useWidth(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(Number.POSITIVE_INFINITY)

  useLayoutEffect(() => {
    const measured = element.current!
    const measure = () => setWidth(measured.clientWidth)
    const observer = new ResizeObserver(measure)

    measure()
    observer.observe(measured)
    return () => observer.disconnect()
  }, [element])

  return width
}
