import { readersBody } from '../../components/runs/readers'
import { lines } from '../../text/lines'

/** The form fields of a restore. */
export interface RestoreOptions {
  origin: boolean
  node: string
  target: string
  /** An overwrite rule of the API, or "exact". */
  overwrite: string
  /** Match file owners by name instead of numeric id. */
  byName: boolean
  /** A number or "auto"; "" for one reader. */
  readers: string
  /** Patterns, one per line. */
  exclude: string
  checkRoom: boolean
  /** Replace and remove files without storing them first. */
  noUndo: boolean
}

export const defaultOptions: RestoreOptions = {
  origin: true,
  node: '',
  target: '',
  overwrite: 'never',
  byName: false,
  readers: '',
  exclude: '',
  checkRoom: true,
  noUndo: false,
}

export const overwriteRules = [
  { value: 'never', label: 'Keep', note: 'Only missing files are restored.' },
  { value: 'beside', label: 'Keep both', note: 'The time is added to the name of the restored file.' },
  { value: 'if-newer', label: 'Replace if the backup is newer', note: '' },
  { value: 'always', label: 'Replace', note: 'Files that differ get the content of the backup.' },
  { value: 'exact', label: 'Replace, and remove later files', note: 'An exact restore. You see a preview first.' },
]

/** Whether the restore may replace or remove files. */
export function replacesFiles({ overwrite }: Pick<RestoreOptions, 'overwrite'>): boolean {
  return ['if-newer', 'always', 'exact'].includes(overwrite)
}

/** Whether the form is complete. */
export function isComplete(options: RestoreOptions): boolean {
  return options.origin || (options.node !== '' && options.target.trim().startsWith('/'))
}

/** Converts the form fields to a request. */
export function restoreBody(paths: string[], options: RestoreOptions, dry: boolean) {
  const what = paths.length === 1 ? { path: paths[0] } : { paths }
  const where = options.origin
    ? { origin: true, ...(options.node && { node: options.node }) }
    : { node: options.node, target: options.target.trim() }
  const how = options.overwrite === 'exact' ? { exact: true } : { overwrite: options.overwrite }
  const owners = options.byName && { owners: 'name' }
  const exclude = lines(options.exclude)
  return {
    ...what,
    ...where,
    ...how,
    ...owners,
    ...(exclude.length > 0 && { exclude }),
    ...(!options.checkRoom && { check_room: false }),
    ...(options.noUndo && replacesFiles(options) && { no_undo: true }),
    ...readersBody(options.readers),
    ...(dry && { dry_run: true }),
  }
}
