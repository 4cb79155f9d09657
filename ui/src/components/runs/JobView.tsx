import { Link } from '@tanstack/react-router'
import { type ReactNode } from 'react'
import { useDisabledReason } from '../../api/session'
import type { DrillReport, Job } from '../../api/types'
import { bytes, capitalise, count, dateTime } from '../../text/format'
import { useNow } from '../hooks'
import { Action } from '../page/Action'
import { Ago } from '../page/Ago'
import { Code, Details } from '../page/Details'
import { notifySuccess } from '../page/notify'
import { Progress } from '../status/Meter'
import { StateBadge } from '../status/StateBadge'
import { lookOf, runStates } from '../status/states'
import { AllWarnings } from './AllWarnings'
import {
  cancelJob,
  changesOf,
  changeVerb,
  describePaths,
  destinationText,
  kindText,
  outcome,
  skippedFiles,
} from './jobs'
import { partsText } from './readers'
import { fraction, isActive, progressText, runDuration, waitText } from './run'
import './job.css'

const cancelRights: Record<string, string> = { restore: 'backups:restore', verify: 'backups:run', drill: 'backups:run' }

export function JobBadge({ job }: { job: Job }) {
  if (job.dry_run && job.status === 'succeeded')
    return <StateBadge look={{ ...runStates.succeeded, word: 'Dry run', tone: 'grey' }} title="Nothing was written." />
  if (skippedFiles(job) > 0)
    return <StateBadge look={{ ...runStates.warning, word: capitalise(job.result!) }} title={outcome(job)} />
  return <StateBadge look={lookOf(runStates, job.status)} title={job.error || undefined} />
}

/** Shows the progress of a job with a cancel button, or its result. */
export function JobState({ job }: { job: Job }) {
  const disabledReason = useDisabledReason(cancelRights[job.kind] ?? 'data:write')
  if (!isActive(job.status)) {
    return (
      <div className="job">
        {(job.error || !job.dry_run) && <p className={job.error ? 'backup-error' : undefined}>{outcome(job)}</p>}
        {job.dry_run && !job.error && changesOf(job).length === 0 && <p>No changes.</p>}
        {job.note && <p className="drawer-reason">{job.note}</p>}
        {job.needs_no_undo && (
          <p className="backup-error">The files that it replaces can’t be stored for an undo: {job.needs_no_undo}.</p>
        )}
        {(job.stats.warnings ?? 0) > 0 && <AllWarnings noun="jobs" id={job.id} warnings={job.stats.warnings!} />}
        <Changes job={job} />
        {job.report && <Report report={job.report} />}
      </div>
    )
  }
  const stop = async () => {
    await cancelJob(job.id)
    notifySuccess(`Cancelling: ${kindText(job)}.`)
  }
  return (
    <div className="job">
      <Progress label={`Progress of this ${kindText(job).toLowerCase()}`} value={fraction(job.progress)} />
      <div className="job-line">
        <span className="cell-muted">
          {progressText(job.progress) ||
            (job.status === 'running' ? 'Starting' : (waitText(job) ?? 'Waiting for a node'))}
          {job.division && ` (${partsText(job.division)})`}
        </span>
        <Action
          send={stop}
          disabledReason={disabledReason ?? (job.cancelling ? 'Already being cancelled.' : undefined)}
        >
          Cancel
        </Action>
      </div>
    </div>
  )
}

/** Lists the files that a restore changed, or that a dry run found. */
function Changes({ job }: { job: Job }) {
  const changes = changesOf(job)
  if (changes.length === 0) return null
  return (
    <ul className="changes" aria-label={job.dry_run ? 'Files that would change' : 'Changed files'}>
      {changes.map((change) => (
        <li key={change.kind}>
          <b>
            {count(change.count)} {changeVerb(change.kind)}
          </b>
          {change.kind !== 'same' && change.paths.length > 0 && <code tabIndex={0}>{pathsText(change)}</code>}
        </li>
      ))}
    </ul>
  )
}

/** Lists the first paths of a change, and all known ones of a removal. */
function pathsText(change: NonNullable<Job['changes']>[number]): string {
  const shown = change.kind === 'removed' ? change.paths : change.paths.slice(0, 8)
  return shown.join('\n') + (change.count > shown.length ? '\n…' : '')
}

/** The signed report of a restore drill. */
function Report({ report }: { report: DrillReport }) {
  const isGood = report.signature_valid && report.mismatches === 0 && (report.check?.result ?? 'passed') === 'passed'
  return (
    <section className="report" aria-label="Signed report">
      <p className={`may-answer tone-${isGood ? 'green' : 'red'}`}>
        {report.signature_valid
          ? `Signed by ${report.node} with a certificate of this cluster.`
          : 'Invalid signature: the author of this report can’t be verified.'}
      </p>
      <Details
        rows={[
          ...checkFacts(report),
          ['Restored', `${count(report.files)} files, ${bytes(report.bytes)}, in ${report.seconds.toFixed(1)} s`],
          ['Mismatches', count(report.mismatches)],
          ['Completed', dateTime(report.at)],
          ['Backup', <Code key="backup">{report.backup}</Code>],
          ['Snapshot', <Code key="snapshot">{report.snapshot}</Code>],
          ['Signature', <Code key="signature">{report.signature}</Code>],
        ]}
      />
    </section>
  )
}

function checkFacts({ check }: DrillReport): [string, ReactNode][] {
  if (!check) return []
  return [
    ['Check', check.result.replaceAll('_', ' ')],
    ['Whole restore', check.restore_seconds ? `${check.restore_seconds.toFixed(1)} s` : '–'],
    [
      'Output',
      <code key="output" style={{ whiteSpace: 'pre-wrap' }}>
        {check.output || '–'}
      </code>,
    ],
  ]
}

function JobDuration({ job }: { job: Job }) {
  return <>{runDuration(job, useNow())}</>
}

/** The details of a job. */
export function JobFacts({ job }: { job: Job }) {
  const rows: [string, ReactNode][] = []
  if (job.kind === 'restore') {
    rows.push(
      ['Files', describePaths(job)],
      ['Destination', destinationText(job)],
      ['Existing files', overwriteText(job)],
    )
  }
  if (job.undoes) {
    rows.push([
      'Undo of',
      <Link key="undoes" to="/restores" search={{ job: job.undoes }} className="plain-link">
        {job.undoes}
      </Link>,
    ])
  }
  if (job.exclude) rows.push(['Exclude', <code key="exclude">{job.exclude.join(', ')}</code>])
  if (job.client) rows.push(['Client', job.client])
  if (job.backup) {
    rows.push([
      'Backup',
      <Link key="backup" to="/backups/$id" params={{ id: job.backup }} className="plain-link">
        {job.backup}
      </Link>,
    ])
  }
  rows.push(['Repository', job.repository])
  if (job.storage) rows.push(['Storage', job.storage])
  if (job.percent !== undefined) rows.push(['Data read', `${job.percent} %`])
  rows.push(
    ['Node', job.node || job.wanted_node || 'any'],
    ['Requested by', job.by.replace(/^user:/, '')],
    ['Requested', dateTime(job.created_at)],
    ['Started', job.started_at ? dateTime(job.started_at) : '–'],
    ['Duration', <JobDuration key="took" job={job} />],
  )
  if (job.retry_at) rows.push(['Next attempt', <Ago key="again" at={job.retry_at} />])
  rows.push(['Job ID', <Code key="id">{job.id}</Code>])
  return <Details rows={rows} />
}

function overwriteText({ overwrite: rule, exact }: Job): string {
  if (exact) return 'replace, and remove later files'
  if (rule === 'always') return 'replace'
  if (rule === 'if-newer') return 'replace if older'
  if (rule === 'if-encrypted') return 'replace if encrypted'
  if (rule === 'beside') return 'keep both'
  return 'keep'
}
