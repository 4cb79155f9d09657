import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import type { Backup, Job } from '../../api/types'
import { isActive } from '../../components/runs/run'

/** Returns the newest backup of each task whose files look encrypted. */
export async function attackedBackups(next?: string): Promise<Backup[]> {
  const query = { encrypted: ['true' as const], sort: 'client', limit: 200, next }
  const page = await unwrap(api.GET('/v1/backups', { params: { query } }))

  return page.next ? [...page.items, ...(await attackedBackups(page.next))] : page.items
}

/** Returns the backups to restore, the newest first, because each restore leaves the readable files alone. */
export function sourcesOf({ good_backup, newer_versions = [] }: Backup, exact: boolean) {
  if (!good_backup) return []
  return exact ? [good_backup] : [...newer_versions, good_backup]
}

/** The jobs of a task so far, and the reason why the next one was refused. */
export interface Attempt {
  jobs: string[]
  refusal?: string
}

export interface RecoveryOptions {
  exact: boolean
  dryRun: boolean
  requestKey: string
}

export function hasPassed(job?: Job): boolean {
  return job?.status === 'succeeded' || job?.status === 'warning'
}

const pollInterval = 1500

async function awaitEnd(id: string): Promise<Job> {
  const job = await unwrap(api.GET('/v1/jobs/{job}', { params: { path: { job: id } } }))
  if (!isActive(job.status)) return job

  await new Promise((resolve) => setTimeout(resolve, pollInterval))
  return awaitEnd(id)
}

/** Starts the restores of one task, each after the one before has succeeded. It reports a failure, and never throws. */
export async function recover(attacked: Backup, options: RecoveryOptions, report: (attempt: Attempt) => void) {
  const { exact, dryRun, requestKey } = options
  const body = { origin: true, exact, dry_run: dryRun, overwrite: exact ? undefined : 'if-encrypted' }
  let jobs: string[] = []

  try {
    for (const { id: backup } of sourcesOf(attacked, exact)) {
      const before = jobs.at(-1)
      if (before && !hasPassed(await awaitEnd(before))) return

      const request = { params: { path: { backup } }, body, headers: { 'Bcm-Request-Id': `${requestKey}-${backup}` } }
      jobs = [...jobs, (await unwrap(api.POST('/v1/backups/{backup}/restore', request))).id]
      report({ jobs })
    }
  } catch (thrown) {
    report({ jobs, refusal: asProblem(thrown).message })
  }
}
