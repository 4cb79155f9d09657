import type { DivisionSummary, Readers } from '../../api/types'
import { count, plural } from '../../text/format'
import { optional, wholeNumber } from '../form/checks'

const maxReaders = 64

/** Converts a number of readers to the text of its field. A single reader is an empty text. */
export function readersDraft(readers: Readers | undefined): string {
  return readers === undefined || readers === 1 ? '' : String(readers)
}

/** Converts the text of the field to the value for the API. The text must have no readersProblem. */
export function readersOf(text: string): Readers {
  return text.trim().toLowerCase() === 'auto' ? 'auto' : Number(text.trim() || 1)
}

/** Returns a message if the text of the field is not a number of readers. */
export function readersProblem(text: string): string | undefined {
  const readers = readersOf(text)
  if (readers === 'auto' || !optional(wholeNumber(1, maxReaders))(text)) return undefined

  return `Enter a number from 1 to ${maxReaders}, or auto`
}

/** Returns the field of a request for a job, which is absent for a single reader. */
export function readersBody(text: string): { readers?: Readers } {
  const readers = readersOf(text)
  return readers === 1 ? {} : { readers }
}

/** Describes the number of readers of a task. */
export function readersText(readers: Readers): string {
  if (readers === 'auto') return 'automatic: several for a large source'
  return readers > 1 ? `up to ${readers}` : '1'
}

/** Summarises a divided run: "83 of 120 parts, 6 readers". */
export function partsText({ parts, parts_done, readers }: DivisionSummary): string {
  return `${count(parts_done)} of ${plural(parts, 'part')}, ${plural(readers, 'reader')}`
}
