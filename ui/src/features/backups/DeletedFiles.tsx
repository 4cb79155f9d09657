import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Backup, FoundFile } from '../../api/types'
import { IconFile, IconFolder } from '../../components/icons'
import { dateOf } from '../../components/runs/run'
import { bytes, dateAndMinute, plural } from '../../text/format'
import { useBackup } from './hooks'
import { folderOf } from './paths'
import { RestoreDialog } from './RestoreDialog'

/** Lists what a folder has only in earlier backups, each entry with the last backup that has it. */
export function DeletedFiles({ backup, folder }: { backup: string; folder: string }) {
  const [restoring, setRestoring] = useState<FoundFile>()
  const { data, isError } = useQuery({
    queryKey: [...keys.one('backups', backup), 'deleted', folder],
    queryFn: () =>
      unwrap(api.GET('/v1/backups/{backup}/files/deleted', { params: { path: { backup }, query: { path: folder } } })),
    staleTime: 'static',
    retry: false,
  })
  if (isError) return <p className="files-foot">The earlier backups could not be searched for deleted files.</p>
  if (!data || (data.items.length === 0 && !data.partial)) return null

  return (
    <section className="deleted-files" aria-label="Deleted files">
      <h2>Deleted, but still in earlier backups</h2>
      <table className="file-table">
        <tbody>
          {data.items.map((file) => (
            <Row key={file.name} file={file} onRestore={() => setRestoring(file)} />
          ))}
        </tbody>
      </table>
      {data.partial && (
        <p className="files-foot">
          There may be more: the search stopped after {data.searched} of {plural(data.backups, 'earlier backup')}, or
          the folder is very large. <Link to="/find">Find a file</Link> by its name.
        </p>
      )}
      <RestoreDialog
        backup={restoring?.backup ?? ''}
        paths={restoring ? [restoring.path] : []}
        onClose={() => setRestoring(undefined)}
      />
    </section>
  )
}

function Row({ file, onRestore }: { file: FoundFile; onRestore: () => void }) {
  const cannotRestore = useDisabledReason('backups:restore')
  const isFolder = file.type === 'directory'
  const Icon = isFolder ? IconFolder : IconFile
  const place = { params: { id: file.backup }, search: { path: isFolder ? file.path : folderOf(file.path) } }

  return (
    <tr>
      <td>
        <span className="cell-name">
          <Icon size={16} stroke={1.6} aria-hidden="true" />
          <span>{file.name}</span>
        </span>
      </td>
      <td className="cell-number">{bytes(file.size)}</td>
      <td>
        <Link to="/backups/$id/browse" {...place} className="plain-link">
          Last backup: {dateAndMinute(Date.parse(file.started_at))}
        </Link>
      </td>
      <td className="row-actions">
        <Button
          variant="default"
          size="compact-xs"
          aria-label={`Restore ${file.name}`}
          onClick={onRestore}
          disabled={cannotRestore !== undefined}
          title={cannotRestore}
        >
          Restore
        </Button>
      </td>
    </tr>
  )
}

/** Leads from a path that a backup lacks to the last backup that has it. */
export function LastBackupWith({ backup, path }: { backup: Backup; path: string }) {
  const client = backup.client_id ?? backup.client
  const history = useQuery({
    queryKey: ['backups', 'history', client, '', path],
    queryFn: () => unwrap(api.GET('/v1/clients/{client}/history', { params: { path: { client }, query: { path } } })),
    retry: false,
  })
  const version = history.data?.items[0]
  const last = useBackup(version?.backups[0] ?? '').data
  if (!version || !last) return null

  const search = { path: version.type === 'directory' ? version.path : folderOf(version.path) }
  return (
    <Link to="/backups/$id/browse" params={{ id: last.id }} search={search}>
      Open the last backup that has it: {dateOf(last)}
    </Link>
  )
}
