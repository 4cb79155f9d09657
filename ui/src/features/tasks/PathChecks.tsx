import { useDebouncedValue } from '@mantine/hooks'
import { asProblem } from '../../api/problem'
import { bytes, count } from '../../text/format'
import { lines } from '../../text/lines'
import { type FolderSource, useFolder } from './folders'

/** How many paths are checked. */
const maxChecked = 20

/** Says for each path whether the agent can read it now. */
export function PathChecks({ reader, paths }: { reader: FolderSource; paths: string }) {
  const [debouncedPaths] = useDebouncedValue(paths, 500)
  const absolute = [...new Set(lines(debouncedPaths))].filter((path) => path.startsWith('/')).slice(0, maxChecked)
  return (
    <ul className="path-checks" aria-label="Check of the paths" aria-live="polite">
      {absolute.map((path) => (
        <PathCheck key={path} reader={reader} path={path} />
      ))}
    </ul>
  )
}

function PathCheck({ reader, path }: { reader: FolderSource; path: string }) {
  const { data, error } = useFolder(reader, path)
  if (error) {
    const problem = asProblem(error)
    return problem.status === 404 ? (
      <li className="form-error">{problem.message}</li>
    ) : (
      <li className="cell-muted">{`${path} was not checked: ${problem.message}`}</li>
    )
  }
  if (!data) return <li className="cell-muted">{path}: checking…</li>
  if (!data.readable) return <li className="form-error">{`${path} can’t be read on ${data.node}: ${data.problem}`}</li>
  const what =
    data.type === 'directory'
      ? `folder with ${data.total === 1 ? '1 entry' : `${count(data.total)} entries`}`
      : `file with ${bytes(data.size)}`
  return (
    <li className="path-fine">
      {data.type === 'other'
        ? `${path} is not a file or folder, so it can’t be backed up by itself`
        : `${path}: ${what} on ${data.node}`}
    </li>
  )
}
