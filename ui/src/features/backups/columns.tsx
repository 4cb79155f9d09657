import type { Backup } from '../../api/types'
import { useNow } from '../../components/hooks'
import type { Column } from '../../components/list/column'
import { ownersLabelColumn } from '../../components/list/labels'
import { Result, RunBadge } from '../../components/runs/BackupView'
import { dateOf, progressText, runDuration, titleOf, waitText } from '../../components/runs/run'
import { OriginMark } from '../../components/sesam/OriginView'
import { bytes } from '../../text/format'

function BackupDuration({ backup }: { backup: Backup }) {
  return <>{runDuration(backup, useNow())}</>
}

function KeptMark({ backup: { pinned, hold } }: { backup: Backup }) {
  return (pinned || hold) && <span className="cell-muted">{pinned ? 'pinned' : 'on hold'}</span>
}

/** The columns of the list of backups. */
export const backupColumns: Column<Backup>[] = [
  {
    id: 'task',
    title: 'Task',
    width: 'minmax(130px, 2fr)',
    sort: 'task',
    cell: (backup) => (
      <span className="cell-name">
        <span className="cell-words">
          <span>{titleOf(backup)}</span>
          <OriginMark row={backup} />
          <KeptMark backup={backup} />
          {backup.division && <span className="cell-muted">several readers</span>}
        </span>
      </span>
    ),
  },
  { id: 'status', title: 'Status', width: '116px', sort: 'status', cell: (backup) => <RunBadge backup={backup} /> },
  {
    id: 'result',
    title: 'Result',
    essential: true,
    width: 'minmax(190px, 4fr)',
    sort: 'bytes',
    cell: (backup) => <Result backup={backup} />,
  },
  {
    id: 'client',
    title: 'Client',
    width: 'minmax(120px, 1.2fr)',
    sort: 'client',
    cell: (backup) => backup.client || <span className="cell-muted">–</span>,
  },
  {
    id: 'node',
    title: 'Node',
    width: 'minmax(90px, 0.9fr)',
    sort: 'node',
    cell: (backup) => backup.node || <span className="cell-muted">–</span>,
  },
  {
    id: 'started',
    title: 'Started',
    essential: true,
    width: '128px',
    sort: 'created_at',
    cell: (backup) => <span className="cell-muted cell-number">{dateOf(backup)}</span>,
  },
  {
    id: 'took',
    title: 'Duration',
    width: '96px',
    cell: (backup) => (
      <span className="cell-muted cell-number">
        <BackupDuration backup={backup} />
      </span>
    ),
  },
  ownersLabelColumn,
]

/** Card layout for narrow screens. */
export function BackupCard({ backup }: { backup: Backup }) {
  return (
    <>
      <span className="card-name">
        {titleOf(backup)} <KeptMark backup={backup} />
      </span>
      <span>
        <RunBadge backup={backup} />
      </span>
      <span className="card-note">
        {backup.status === 'running'
          ? progressText(backup.progress)
          : (waitText(backup) ?? backup.error) || `${backup.client}, ${bytes(backup.stats.bytes)}`}{' '}
        <OriginMark row={backup} />
      </span>
      <span className="card-side">{dateOf(backup)}</span>
    </>
  )
}
