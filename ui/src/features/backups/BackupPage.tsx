import { useQuery } from '@tanstack/react-query'
import { Link, useNavigate, useParams } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { lacksRight } from '../../api/rights'
import { useDisabledReason, useRight } from '../../api/session'
import type { Backup } from '../../api/types'
import { EventList } from '../../components/access/EventList'
import { useNow } from '../../components/hooks'
import { machineText } from '../../components/nodes/machine'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { Page } from '../../components/page/Page'
import { PendingPage } from '../../components/page/PendingPage'
import { ConditionNote, RunBadge } from '../../components/runs/BackupView'
import { partsText } from '../../components/runs/readers'
import {
  dateOf,
  fraction,
  isActive,
  isStored,
  progressText,
  repeatable,
  runDuration,
  titleOf,
  waitText,
} from '../../components/runs/run'
import { OriginNote, originFacts } from '../../components/sesam/OriginView'
import { isRemote } from '../../components/sesam/origin'
import { Progress } from '../../components/status/Meter'
import { bytes, capitalise, count, dateTime, duration } from '../../text/format'
import { Anomaly } from './Anomaly'
import { BinNote } from './Bin'
import { Bottleneck } from './Bottleneck'
import { ChangesCard } from './ChangesCard'
import { Checks } from './Checks'
import { CancelDialog, DeleteDialog } from './dialogs'
import { useBackup } from './hooks'
import { LogCard } from './LogCard'
import { Mounts } from './Mounts'
import { keptText, ProtectActions } from './Protection'
import { archiveUrl } from './paths'
import { ReadersCard } from './ReadersCard'
import { RestoreDialog } from './RestoreDialog'
import './backups.css'

/** Shows one backup with its progress or result, its details and its log. */
export function BackupPage() {
  const { id } = useParams({ strict: false }) as { id: string }
  const query = useBackup(id)
  return query.data ? <BackupDetails backup={query.data} /> : <PendingPage noun="Backup" name={id} query={query} />
}

function BackupDetails({ backup }: { backup: Backup }) {
  const remote = isRemote(backup)
  const hasFiles = useRight('backups:restore') && !remote && isStored(backup.status) && !backup.lost
  return (
    <Page
      title={`${titleOf(backup)}, ${dateOf(backup)}`}
      note={
        <>
          <Link to="/backups">Backups</Link> / <code>{backup.id}</code>
        </>
      }
      actions={remote ? backup.task_id && <RunAgain backup={backup} /> : <Actions backup={backup} />}
    >
      <div className="backup">
        <section className="card card-pad">
          <div className="card-head">
            <h2>{isActive(backup.status) ? 'Progress' : 'Result'}</h2>
            <RunBadge backup={backup} />
          </div>
          {isActive(backup.status) ? <Running backup={backup} /> : <Ended backup={backup} />}
          {!remote && <Bottleneck key={backup.id} backup={backup} />}
        </section>
        {!remote && <ReadersCard key={backup.id} backup={backup} />}
        <section className="card card-pad">
          <div className="card-head">
            <h2>Details</h2>
          </div>
          <div className="running">
            <OriginNote row={backup} writable />
            {remote && (
              <p className="cell-muted">Only the SEP sesam server {backup.origin} can restore or delete it.</p>
            )}
            <Details rows={remote ? remoteFacts(backup) : facts(backup)} />
          </div>
        </section>
        {hasFiles && <ChangesCard backup={backup} />}
        {!remote && <Checks backup={backup} />}
        {!remote && <LogCard backup={backup} />}
        <History backup={backup} />
      </div>
    </Page>
  )
}

/** Renders nothing for a backup that can't be repeated. */
function RunAgain({ backup }: { backup: Backup }) {
  const navigate = useNavigate()
  const cannotRun = useDisabledReason('backups:run')
  const rerun = async () => {
    const next = await unwrap(api.POST('/v1/backups/{backup}/rerun', { params: { path: { backup: backup.id } } }))
    notifySuccess('New backup started.')
    await navigate({ to: '/backups/$id', params: { id: next.id } })
  }
  if (!repeatable(backup.status)) return null
  return (
    <Action send={rerun} disabledReason={cannotRun}>
      Run again
    </Action>
  )
}

function Actions({ backup }: { backup: Backup }) {
  const navigate = useNavigate()
  const [open, setOpen] = useState<'cancel' | 'delete' | 'restore'>()
  const cannotRun = useDisabledReason('backups:run')
  const cannotRestore = useDisabledReason('backups:restore')
  const cannotDelete = useDisabledReason('backups:delete')
  const noDataReason = isStored(backup.status) ? undefined : 'This backup has no stored data.'
  const retainedReason = keptText(backup, useNow())
  const close = () => setOpen(undefined)
  return (
    <>
      {isActive(backup.status) ? (
        <Action onClick={() => setOpen('cancel')} disabledReason={cannotRun}>
          Cancel
        </Action>
      ) : (
        <>
          <RunAgain backup={backup} />
          {isStored(backup.status) && <ProtectActions backup={backup} />}
          {backup.status !== 'deleted' && (
            <Action
              variant="subtle"
              color="danger"
              onClick={() => setOpen('delete')}
              disabledReason={cannotDelete ?? (retainedReason ? `${capitalise(retainedReason)}.` : undefined)}
            >
              Delete…
            </Action>
          )}
          <Action
            onClick={() => void navigate({ to: '/backups/$id/browse', params: { id: backup.id } })}
            disabledReason={lacksRight(cannotRestore) ? cannotRestore : noDataReason}
          >
            Browse files
          </Action>
          <Action variant="filled" onClick={() => setOpen('restore')} disabledReason={cannotRestore ?? noDataReason}>
            Restore
          </Action>
        </>
      )}
      <CancelDialog backups={open === 'cancel' ? [backup] : []} onClose={close} onDone={close} />
      <DeleteDialog
        backups={open === 'delete' ? [backup] : []}
        onClose={close}
        onDone={(failed) => failed.length === 0 && void navigate({ to: '/backups' })}
      />
      <RestoreDialog
        backup={backup.id}
        paths={open === 'restore' ? ['/'] : []}
        download={archiveUrl(backup.id, '/', 'tar.gz')}
        onClose={close}
      />
    </>
  )
}

function Running({ backup }: { backup: Backup }) {
  const now = useNow()
  const { progress } = backup
  const left = (progress?.eta_seconds ?? 0) * 1000
  if (backup.status !== 'running')
    return (
      <p className="cell-muted">
        {isRemote(backup)
          ? 'Waiting for the server to start.'
          : (waitText(backup) ?? waitingTexts[backup.status] ?? 'Waiting.')}
      </p>
    )
  return (
    <div className="running">
      <Progress label={`Progress of ${titleOf(backup)}`} value={fraction(progress)} />
      <dl className="figures">
        <Figure
          name="Data"
          value={bytes(progress?.bytes ?? 0)}
          of={progress?.total_bytes ? bytes(progress.total_bytes) : undefined}
        />
        <Figure
          name="Files"
          value={count(progress?.files ?? 0)}
          of={progress?.total_files ? count(progress.total_files) : undefined}
        />
        <Figure name="Speed" value={progress?.rate ? `${bytes(progress.rate)}/s` : '–'} />
        <Figure name="Elapsed" value={runDuration(backup, now)} />
        <Figure name="Remaining" value={left ? duration(left) : '–'} />
      </dl>
      <p className="cell-muted">{phaseText(backup)}</p>
    </div>
  )
}

function phaseText({ progress, division }: Backup): string {
  if (!progress?.phase) return 'Starting'
  if (progress.phase === 'waiting') return progressText(progress)
  return division && progress.phase === 'parts' ? partsText(division) : `Phase: ${progress.phase}`
}

const waitingTexts: Record<string, string> = {
  queued: 'It will be assigned to a backup manager in a moment.',
  assigned: 'Assigned to a backup manager. It will start in a moment.',
  interrupted: 'The connection to the node was lost. The backup will be retried automatically.',
}

function Figure({ name, value, of }: { name: string; value: string; of?: string }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        {value} {of && <small>of {of}</small>}
      </dd>
    </div>
  )
}

function Ended({ backup }: { backup: Backup }) {
  const now = useNow()
  const { stats } = backup
  const retainedReason = keptText(backup, now)
  return (
    <div className="running">
      <ConditionNote backup={backup} />
      {backup.error && <p className={backup.status === 'warning' ? 'drawer-reason' : 'backup-error'}>{backup.error}</p>}
      <Anomaly backup={backup} />
      <BinNote backup={backup} />
      <Mounts backup={backup} />
      {retainedReason && <p className="drawer-note">{capitalise(retainedReason)}.</p>}
      <dl className="figures">
        <Figure name="Data" value={bytes(stats.bytes)} />
        {!isRemote(backup) && (
          <>
            <Figure name="Files" value={stats.files === undefined ? '–' : count(stats.files)} />
            <Figure name="New data stored" value={bytes(stats.new_bytes)} />
            <Figure name="Warnings" value={count(stats.warnings ?? 0)} />
          </>
        )}
        <Figure name="Duration" value={runDuration(backup, now)} />
      </dl>
    </div>
  )
}

function facts(backup: Backup): [string, ReactNode][] {
  const rows: [string, ReactNode][] = [
    [
      'Task',
      backup.task ? (
        <Link key="task" to="/tasks" search={{ task: backup.task_id ?? backup.task }} className="plain-link">
          {backup.task}
        </Link>
      ) : (
        'none'
      ),
    ],
    [
      'Client',
      <Link
        key="client"
        to="/clients/$client"
        params={{ client: backup.client_id ?? backup.client }}
        className="plain-link"
      >
        {backup.client}
      </Link>,
    ],
    ['Backup ID', <Code key="id">{backup.id}</Code>],
    ['Node', backup.node ? <NodeLink key="node" name={backup.node} /> : '–'],
    ['Read on', backup.machine ? machineText(backup.machine) : '–'],
    ['Storage', backup.storages?.length ? backup.storages.map((name) => <NodeLink key={name} name={name} />) : '–'],
    ['Attempt', backup.attempt > 0 ? String(backup.attempt) : '–'],
    ['Requested', dateTime(backup.created_at)],
    ['Started', dateTime(backup.started_at)],
    ['Finished', dateTime(backup.finished_at)],
    [
      'Repository',
      backup.repository ? (
        <Link key="repository" to="/repositories" search={{ repository: backup.repository }} className="plain-link">
          {backup.repository}
        </Link>
      ) : (
        '–'
      ),
    ],
  ]
  if (backup.read_from) rows.push(['Read from', backup.read_from])
  return rows
}

/** Details of a backup on a SEP sesam server. */
function remoteFacts(backup: Backup): [string, ReactNode][] {
  const task = backup.task_id && (
    <Link key="task" to="/tasks" search={{ task: backup.task_id }} className="plain-link">
      {backup.task}
    </Link>
  )
  const client = backup.client_id && (
    <Link key="client" to="/clients/$client" params={{ client: backup.client_id }} className="plain-link">
      {backup.client}
    </Link>
  )
  return [
    ['Task', task ?? (backup.task || 'none')],
    ['Client', client ?? (backup.client || '–')],
    ['Level', backup.level || '–'],
    ['Saveset ID', backup.snapshot ? <Code key="saveset">{backup.snapshot}</Code> : 'none yet'],
    ['Requested', dateTime(backup.created_at)],
    ['Started', dateTime(backup.started_at)],
    ['Finished', dateTime(backup.finished_at)],
    ...originFacts(backup),
  ]
}

function NodeLink({ name }: { name: string }) {
  return (
    <Link to="/nodes" search={{ node: name }} className="plain-link">
      {name}
    </Link>
  )
}

function History({ backup }: { backup: Backup }) {
  const query = { object: [backup.id], sort: '-created_at', limit: 50 }
  const events = useQuery({
    queryKey: keys.top('events', query),
    queryFn: () => unwrap(api.GET('/v1/events', { params: { query } })),
  })
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Recent events</h2>
      </div>
      {events.error && <ErrorPanel problem={asProblem(events.error)} onRetry={() => void events.refetch()} />}
      {events.data && <EventList events={events.data.items} loading={events.isPending} />}
    </section>
  )
}
