import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { useDisabledReason, useMe } from '../../api/session'
import type { FileVersion } from '../../api/types'
import { Drawer } from '../../components/dialog/Dialog'
import { IconDownload } from '../../components/icons'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { bytes, dateTime, plural } from '../../text/format'
import { contentUrl } from './paths'
import { RestoreDialog } from './RestoreDialog'

interface Props {
  client: string
  task: string
  /** The file; "" while the drawer is closed. */
  path: string
  onClose: () => void
}

/** Lists the versions of a file in the backups of a client, newest first. */
export function HistoryDrawer({ client, task, path, onClose }: Props) {
  const [restoring, setRestoring] = useState<FileVersion>()
  const open = path !== '' && client !== ''
  const history = useQuery({
    queryKey: ['backups', 'versions', client, task, path],
    queryFn: async () => {
      const call = api.GET('/v1/clients/{client}/history', {
        params: { path: { client }, query: { path, ...(task && { task }) } },
      })
      const { items } = await unwrap(call)
      return { items, unsearched: (await call).response.headers.get('Bcm-Unsearched') }
    },
    enabled: open,
    retry: false,
  })
  const unsearched = history.data?.unsearched
  const originals = [...new Set(history.data?.items.map((version) => version.original_path ?? path))]
  return (
    <Drawer
      opened={open}
      onClose={onClose}
      size={520}
      title={<span className="drawer-title">History of {path.split('/').at(-1)}</span>}
    >
      <div className="drawer">
        {originals.length <= 1 && <code className="history-path">{originals[0] ?? path}</code>}
        {history.error && <ErrorPanel problem={asProblem(history.error)} onRetry={() => void history.refetch()} />}
        {history.isPending && open && <p className="cell-muted">Reading the backups…</p>}
        {unsearched && <p role="alert">The search is incomplete: {unsearched}.</p>}
        {history.data?.items.length === 0 && !unsearched && <p className="cell-muted">No backup contains this file.</p>}
        <ol className="versions">
          {history.data?.items.map((version) => (
            <Version
              key={version.object + version.modified_at}
              version={version}
              showPath={originals.length > 1}
              onRestore={setRestoring}
            />
          ))}
        </ol>
      </div>
      <RestoreDialog
        backup={restoring?.backups[0] ?? ''}
        paths={restoring ? [restoring.path] : []}
        onClose={() => setRestoring(undefined)}
      />
    </Drawer>
  )
}

interface VersionProps {
  version: FileVersion
  /** Set if the versions come from different folders, which tasks with different sources can cause. */
  showPath: boolean
  onRestore: (version: FileVersion) => void
}

function Version({ version, showPath, onRestore }: VersionProps) {
  const mayDownload = !useMe().no_download
  const cannotRestore = useDisabledReason('backups:restore')
  const newest = version.backups[0] ?? ''
  return (
    <li>
      <div>
        <b>{dateTime(version.modified_at)}</b>
        {showPath && <code className="history-path">{version.original_path ?? version.path}</code>}
        <span className="cell-muted">
          {bytes(version.size)}, in {plural(version.backups.length, 'backup')}, latest{' '}
          <Link to="/backups/$id" params={{ id: newest }} className="plain-link">
            {newest.slice(0, 8)}
          </Link>
        </span>
      </div>
      {mayDownload && (
        <Button
          variant="default"
          size="compact-xs"
          component="a"
          href={contentUrl(newest, version.path)}
          download={version.name}
          leftSection={<IconDownload size={14} />}
        >
          Download
        </Button>
      )}
      <Button
        variant="default"
        size="compact-xs"
        onClick={() => onRestore(version)}
        disabled={cannotRestore !== undefined}
        title={cannotRestore}
      >
        Restore
      </Button>
    </li>
  )
}
