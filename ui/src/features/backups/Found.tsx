import { Button } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { useDisabledReason } from '../../api/session'
import type { FoundFile } from '../../api/types'
import { IconFile, IconFolder } from '../../components/icons'
import { bytes, dateTime } from '../../text/format'
import { folderOf } from './paths'

/** Search parameters. If the client is empty, all clients are searched. */
export interface FileQuery {
  client: string
  task: string
  name: string
  from: string
  to: string
}

/** A file that was found. It names its client if all clients were searched. */
export type FoundRow = FoundFile & { client?: string }

export interface RowActions {
  onHistory: (row: FoundRow) => void
  onRestore: (row: FoundRow) => void
}

/** The table of files that were found. */
export function Found({ rows, onHistory, onRestore }: RowActions & { rows: FoundRow[] }) {
  const cannotRestore = useDisabledReason('backups:restore')
  const showClient = rows.some((row) => row.client)
  return (
    <table className="file-table find-table">
      <thead>
        <tr>
          {showClient && <th scope="col">Client</th>}
          <th scope="col">Path</th>
          <th scope="col" className={showClient ? 'find-wide' : undefined}>
            Size
          </th>
          <th scope="col" className="find-wide">
            Modified
          </th>
          <th scope="col" className="find-wide">
            Latest backup
          </th>
          <th scope="col">
            <span className="visually-hidden">Actions</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => {
          const Icon = row.type === 'directory' ? IconFolder : IconFile
          return (
            <tr key={`${row.backup}${row.path}`}>
              {showClient && (
                <td className="find-client" title={row.client}>
                  {row.client}
                </td>
              )}
              <td>
                <span className="cell-name">
                  <Icon size={16} stroke={1.6} aria-hidden="true" />
                  <Link
                    to="/backups/$id/browse"
                    params={{ id: row.backup }}
                    search={{ path: row.type === 'directory' ? row.path : folderOf(row.path) }}
                  >
                    {row.original_path ?? row.path}
                  </Link>
                </span>
                <time className="cell-muted find-narrow">{dateTime(row.modified_at)}</time>
              </td>
              <td className={`cell-number no-wrap ${showClient ? 'find-wide' : ''}`}>
                {row.type === 'file' ? bytes(row.size) : '–'}
              </td>
              <td className="cell-muted cell-number find-wide">
                <time className="no-wrap">{dateTime(row.modified_at)}</time>
              </td>
              <td className="cell-muted cell-number find-wide">
                <time className="no-wrap">{dateTime(row.started_at)}</time>
                {row.unchanged > 0 && `, unchanged in ${row.unchanged} more`}
              </td>
              <td className="row-actions">
                {row.type === 'file' && (
                  <Button variant="default" size="compact-xs" onClick={() => onHistory(row)}>
                    History
                  </Button>
                )}
                <Button
                  variant="default"
                  size="compact-xs"
                  onClick={() => onRestore(row)}
                  disabled={cannotRestore !== undefined}
                  title={cannotRestore}
                >
                  Restore
                </Button>
              </td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}
