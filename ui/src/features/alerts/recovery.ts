import { api, unwrap } from '../../api/client'
import { allPages } from '../../api/list'
import { asProblem } from '../../api/problem'
import type { Backup, Job } from '../../api/types'
import { isActive } from '../../components/runs/run'

/** Returns the newest backup of each task whose files look encrypted. */
export function attackedBackups(): Promise<Backup[]> {
  const filter = { encrypted: ['true' as const], sort: 'client' }
  return allPages((page) => unwrap(api.GET('/v1/backups', { params: { query: { ...filter, ...page } } })))
}

/** One restore of a recovery. */
export type Step = NonNullable<Backup['recovery']>[number] & { attacked: string; exact: boolean }

/** Returns the restores for a backup. An exact recovery leaves out the work after the good backup. */
export function sourcesOf({ id, good_backup, recovery = [] }: Backup, exact: boolean): Step[] {
  return recovery
    .filter(({ started_at }) => !exact || Date.parse(started_at) <= Date.parse(good_backup!.started_at))
    .map((step) => ({ ...step, attacked: id, exact: exact && !step.encrypted_in }))
}

/**
 * Returns the restores in queues, so that the newest version of each file wins. An exact restore replaces everything,
 * so these come first, with the newest last. The others leave readable files alone, so they begin with the newest.
 */
export function queuesOf(attacked: Backup[], exact: boolean): Step[][] {
  const position = (step: Step) => (step.exact ? 1 : -1) * Date.parse(step.started_at)
  const steps = attacked
    .flatMap((backup) => sourcesOf(backup, exact))
    .sort((a, b) => Number(b.exact) - Number(a.exact) || position(a) - position(b))

  return [...new Set(steps.map(({ queue }) => queue))].map((name) => steps.filter(({ queue }) => queue === name))
}

/** The jobs of a task so far, and the reason why the next one was refused. */
export interface Attempt {
  jobs: string[]
  refusal?: string
}

export interface RecoveryOptions {
  dryRun: boolean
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

/** Starts the restores of a queue, each after the one before has succeeded. It reports a failure, and never throws. */
export async function recover(
  queue: Step[],
  { dryRun }: RecoveryOptions,
  report: (attacked: string, started: Attempt) => void,
) {
  let before: string | undefined

  for (const { attacked, backup, encrypted_in, exact } of queue) {
    const body = { origin: true, exact, encrypted_in, dry_run: dryRun, overwrite: exact ? undefined : 'if-encrypted' }

    try {
      if (before && !hasPassed(await awaitEnd(before))) {
        return report(attacked, { jobs: [], refusal: 'The restore before it must succeed first.' })
      }

      const request = { params: { path: { backup } }, body }
      before = (await unwrap(api.POST('/v1/backups/{backup}/restore', request))).id
      report(attacked, { jobs: [before] })
    } catch (thrown) {
      return report(attacked, { jobs: [], refusal: asProblem(thrown).message })
    }
  }
}
