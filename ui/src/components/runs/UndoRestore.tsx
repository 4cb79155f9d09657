import { Button } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Job } from '../../api/types'
import { dateTime } from '../../text/format'
import { useSend } from '../change/useSend'
import { Action } from '../page/Action'
import { ErrorPanel } from '../page/ErrorPanel'
import { JobBadge, JobState } from './JobView'
import { useJob } from './jobs'
import { isActive } from './run'

/** Puts back the files that a finished restore has replaced or removed, after a preview. */
export function UndoRestore({ restore }: { restore: Job }) {
  const [id, setId] = useState('')
  const undo = useJob('restores', id).data
  const { busy, problem, send } = useSend()
  const disabledReason = useDisabledReason('backups:restore')
  if (restore.kind !== 'restore' || restore.dry_run || isActive(restore.status)) return null
  if (!restore.undo_until) return restore.undo_obstacle && <CannotUndo reason={restore.undo_obstacle} />

  const start = (body: { dry_run?: boolean; no_undo?: boolean }) =>
    void send(async () => {
      const params = { path: { job: restore.id } }
      setId((await unwrap(api.POST('/v1/restores/{job}/undo', { params, body }))).id)
    })

  return (
    <section className="job" aria-label="Undo">
      {undo ? (
        <>
          <p className="restore-head">
            {undo.dry_run ? 'Preview of the undo' : 'Undo'} <JobBadge job={undo} />
          </p>
          <JobState job={undo} />
        </>
      ) : (
        <div className="job-line">
          <span className="cell-muted">
            The files that it has replaced or removed are in the bin until {dateTime(restore.undo_until)}.
          </span>
          <Action onClick={() => start({ dry_run: true })} loading={busy || id !== ''} disabledReason={disabledReason}>
            Undo
          </Action>
        </div>
      )}
      {problem && <ErrorPanel problem={problem} />}
      {undo?.dry_run && !isActive(undo.status) && (
        <div className="dialog-buttons">
          <Button variant="default" onClick={() => setId('')}>
            Don’t undo
          </Button>
          {!undo.error && (
            <Button color="danger" loading={busy} onClick={() => start({ no_undo: Boolean(undo.needs_no_undo) })}>
              {undo.needs_no_undo ? 'Put back, and lose the present files' : 'Put the files back'}
            </Button>
          )}
        </div>
      )}
    </section>
  )
}

function CannotUndo({ reason }: { reason: string }) {
  return <p className="cell-muted">It can’t be undone: {reason}.</p>
}
