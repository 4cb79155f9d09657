import type { EnrolmentInput } from '../../api/types'
import { lines } from '../../text/lines'

/** The form fields of a machine that is added. */
export interface MachineDraft {
  name: string
  /** Whether only the paths are backed up, not the whole machine. */
  only: boolean
  /** One per line. */
  paths: string
  schedule: string
}

export const emptyMachine: MachineDraft = { name: '', only: false, paths: '', schedule: 'nightly' }

/** Converts the form fields to a request. The server uses defaults for omitted fields. */
export function enrolmentOf({ only, paths, schedule }: MachineDraft): EnrolmentInput {
  const task = { ...(only && { paths: lines(paths) }), ...(schedule !== emptyMachine.schedule && { schedule }) }
  return Object.keys(task).length > 0 ? { task } : {}
}
