import { queryOptions, useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Job } from '../../api/types'
import { bytes, count, plural } from '../../text/format'
import { isActive } from './run'

/** The API's lists of jobs. Kinds without a list of their own are only in "jobs". */
export type JobNoun = 'restores' | 'verifications' | 'drills' | 'jobs'

const nouns: Record<string, JobNoun> = { restore: 'restores', verify: 'verifications', drill: 'drills' }

export function nounOf(kind: string): JobNoun {
  return nouns[kind] ?? 'jobs'
}

/** Returns the query for a job. It is polled while it runs, since the event stream does not report all kinds. */
export function jobQuery(noun: JobNoun, id: string) {
  return queryOptions({
    queryKey: keys.one(noun, id),
    queryFn: () => unwrap(api.GET('/v1/jobs/{job}', { params: { path: { job: id } } })),
    enabled: id !== '',
    refetchInterval: ({ state }) => (!state.data || isActive(state.data.status) ? 1500 : false),
  })
}

export function useJob(noun: JobNoun, id: string) {
  return useQuery(jobQuery(noun, id))
}

export function cancelJob(job: string) {
  return unwrap(api.POST('/v1/jobs/{job}/cancel', { params: { path: { job } } }))
}

const kinds: Record<string, string> = {
  restore: 'Restore',
  verify: 'Verification',
  drill: 'Restore drill',
  copy: 'Copy',
  scrub: 'Scrub',
  prune: 'Prune',
  forget: 'Backup deletion',
  change: 'Change on a server',
}

export function kindText(job: Pick<Job, 'kind' | 'dry_run' | 'undoes'>): string {
  if (job.undoes) return job.dry_run ? 'Preview of an undo' : 'Undo of a restore'
  return job.kind === 'restore' && job.dry_run ? 'Dry run of a restore' : (kinds[job.kind] ?? job.kind)
}

/** Describes which files a restore includes. */
export function describePaths(job: Pick<Job, 'path' | 'paths' | 'undoes'>): string {
  if (job.undoes) return 'undo of a restore'
  if (job.paths && job.paths.length > 1) return `${job.paths[0]} and ${job.paths.length - 1} more`
  const path = job.paths?.[0] ?? job.path ?? '/'
  return path === '/' ? 'all files' : path
}

/** Describes the destination of a restore. */
export function destinationText(job: Pick<Job, 'origin' | 'target' | 'disk'>): string {
  return job.origin ? 'original location' : (job.target ?? job.disk ?? '–')
}

/** Returns how many files a finished restore has left out, because different ones exist. */
export function skippedFiles({ result, stats }: Job): number {
  return result === 'skipped' || result === 'partial' ? (stats.skipped ?? 0) : 0
}

/** Summarises the result of a job. */
export function outcome(job: Job): string {
  if (job.error) return job.error
  const { stats, report } = job
  if (report) {
    const passed = `${plural(report.files, 'file')} restored and identical, ${bytes(report.bytes)}`
    const verb = report.mismatches === 1 ? 'differs' : 'differ'
    return report.mismatches > 0
      ? `${count(report.mismatches)} of ${plural(report.files + report.mismatches, 'file')} ${verb}`
      : passed
  }
  if (job.kind === 'verify') return `${plural(stats.files, 'file')}, ${bytes(stats.bytes)} read`
  if (job.kind === 'restore' && job.dry_run) return `Nothing was written. A restore would change: ${changeText(job)}`
  const skipped = skippedFiles(job)
  if (skipped > 0) {
    const why = skipped === 1 ? 'a different file is there' : `${count(skipped)} different files are there`
    return stats.files === 0
      ? `Nothing was restored: ${why}`
      : `${plural(stats.files, 'file')} restored, ${count(skipped)} not: ${why}`
  }
  if (job.kind === 'forget') return 'deleted'
  if (job.kind === 'change') return 'changed'
  if (job.kind === 'prune') return `${plural(stats.deleted ?? 0, 'blob')} deleted`
  if (job.kind === 'copy' || job.kind === 'scrub') return `${plural(stats.files, 'blob')}, ${bytes(stats.bytes)}`
  return `${plural(stats.files, 'file')}, ${bytes(stats.bytes)}`
}

const verbs: Record<string, string> = {
  new: 'new',
  replaced: 'replaced',
  beside: 'restored under a new name',
  skipped: 'skipped',
  permissions: 'with another owner or mode (folders)',
  withheld: 'withheld, because of a credential of bcm',
  kept: 'kept',
  same: 'unchanged',
}
const order = ['removed', 'replaced', 'permissions', 'withheld', 'new', 'beside', 'skipped', 'kept', 'same']

/** Returns the changes of a restore, removed and replaced files first. */
export function changesOf(job: Pick<Job, 'changes'>) {
  return [...(job.changes ?? [])]
    .filter((c) => c.count > 0)
    .sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind))
}

/** Summarises the changes of a restore: "1 replaced, 3 new". */
export function changeText(job: Pick<Job, 'changes'>): string {
  return (
    changesOf(job)
      .map((c) => `${count(c.count)} ${verbs[c.kind] ?? c.kind}`)
      .join(', ') || 'nothing'
  )
}

export function changeVerb(kind: string): string {
  return verbs[kind] ?? kind
}
