import { Button, Checkbox, Radio } from '@mantine/core'
import { useQueries, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Backup, Job } from '../../api/types'
import { Modal } from '../../components/dialog/Dialog'
import { useSend } from '../../components/form/useSend'
import { Action } from '../../components/page/Action'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { JobBadge } from '../../components/runs/JobView'
import { changeText, jobQuery } from '../../components/runs/jobs'
import { isActive, waitText } from '../../components/runs/run'
import { dateTime, plural } from '../../text/format'

/** The button of the alert about encrypted files, with its dialog. */
export function RecoveryButton() {
  const [opened, setOpened] = useState(false)
  const disabledReason = useDisabledReason('backups:restore')
  const close = () => setOpened(false)
  return (
    <>
      <Action variant="filled" onClick={() => setOpened(true)} disabledReason={disabledReason}>
        Bring the files back…
      </Action>
      <Modal opened={opened} onClose={close} title="Bring the files back" size={640}>
        {opened && <Recovery onClose={close} />}
      </Modal>
    </>
  )
}

/** Returns the newest backup of each task whose files look encrypted. */
async function attackedBackups(next?: string): Promise<Backup[]> {
  const query = { encrypted: ['true' as const], sort: 'client', limit: 200, next }
  const page = await unwrap(api.GET('/v1/backups', { params: { query } }))

  return page.next ? [...page.items, ...(await attackedBackups(page.next))] : page.items
}

/** The job of a task, or the reason why it was refused. */
interface Attempt {
  job?: string
  refusal?: string
}

type Stage = 'choice' | 'preview' | 'restore'

async function startRestore(backup: string, exact: boolean, dryRun: boolean, requestKey: string): Promise<Attempt> {
  const body = { origin: true, exact, dry_run: dryRun, overwrite: exact ? undefined : 'if-encrypted' }
  const request = { params: { path: { backup } }, body, headers: { 'Bcm-Request-Id': `${requestKey}-${backup}` } }
  try {
    return { job: (await unwrap(api.POST('/v1/backups/{backup}/restore', request))).id }
  } catch (thrown) {
    return { refusal: asProblem(thrown).message } // the other tasks go on
  }
}

/** Restores the chosen tasks from their last good backups, after a preview. */
function Recovery({ onClose }: { onClose: () => void }) {
  // The list stays as the user has seen it, also when new backups arrive.
  const attacked = useQuery({
    queryKey: keys.attacked,
    queryFn: () => attackedBackups(),
    gcTime: 0,
    staleTime: Infinity,
  })
  const [leftOut, setLeftOut] = useState<string[]>([])
  const [exact, setExact] = useState(false)
  const [stage, setStage] = useState<Stage>('choice')
  const [attempts, setAttempts] = useState<Record<string, Attempt>>({})
  const { busy, send } = useSend()

  const jobIds = Object.values(attempts).flatMap(({ job }) => job ?? [])
  const jobs = useQueries({ queries: jobIds.map((id) => jobQuery('restores', id)) })
  const jobOf = ({ id }: Backup) => jobs.find(({ data }) => data && data.id === attempts[id]?.job)?.data

  if (attacked.error) return <ErrorPanel problem={asProblem(attacked.error)} />
  if (!attacked.data) return <p className="cell-muted">Loading…</p>

  const chosen = attacked.data.filter(({ id, good_backup }) => good_backup && !leftOut.includes(id))
  const previewed = chosen.filter((backup) => hasPassed(jobOf(backup)))
  const start = (backups: Backup[], next: Stage) =>
    void send(async (requestKey) => {
      const started: Record<string, Attempt> = {}
      for (const { id, good_backup } of backups) {
        if (good_backup) started[id] = await startRestore(good_backup.id, exact, next === 'preview', requestKey)
      }

      setAttempts(started)
      setStage(next)
    })

  const choose = (id: string, isChosen: boolean) =>
    setLeftOut(isChosen ? leftOut.filter((other) => other !== id) : [...leftOut, id])
  const goBack = () => {
    setAttempts({})
    setStage('choice')
  }

  return (
    <div className="recovery">
      <p>Remove the attacker first, or the files may be encrypted again.</p>
      <ul aria-label="Tasks">
        {attacked.data.map((backup) => (
          <li key={backup.id}>
            <Checkbox
              label={`${backup.client}, task ${backup.task}`}
              description={sourceText(backup)}
              checked={chosen.includes(backup)}
              disabled={!backup.good_backup || stage !== 'choice'}
              onChange={(event) => choose(backup.id, event.currentTarget.checked)}
            />
            <Result job={jobOf(backup)} refusal={attempts[backup.id]?.refusal} />
          </li>
        ))}
      </ul>
      <ExistingFiles exact={exact} disabled={stage !== 'choice'} onChange={setExact} />
      <div className="dialog-buttons">
        <Button variant="default" onClick={stage === 'preview' ? goBack : onClose}>
          {{ choice: 'Cancel', preview: 'Back', restore: 'Close' }[stage]}
        </Button>
        {stage === 'choice' && (
          <Button loading={busy} disabled={chosen.length === 0} onClick={() => start(chosen, 'preview')}>
            Preview
          </Button>
        )}
        {stage === 'preview' && (
          <Button color="danger" loading={busy} disabled={!previewed[0]} onClick={() => start(previewed, 'restore')}>
            Restore {previewed.length} of {plural(chosen.length, 'task')}
          </Button>
        )}
      </div>
    </div>
  )
}

function hasPassed(job?: Job): boolean {
  return job?.status === 'succeeded' || job?.status === 'warning'
}

function sourceText({ good_backup }: Backup): string {
  return good_backup ? `From the backup of ${dateTime(good_backup.started_at)}` : 'It has no good backup.'
}

function Result({ job, refusal }: { job?: Job; refusal?: string }) {
  if (refusal) return <p role="alert">{refusal}</p>
  if (!job) return null

  const changes = job.dry_run ? `It would change: ${changeText(job)}` : changeText(job)
  return (
    <p>
      <JobBadge job={job} /> {isActive(job.status) ? waitText(job) : (job.error ?? changes)}
    </p>
  )
}

interface ExistingFilesProps {
  exact: boolean
  disabled: boolean
  onChange: (exact: boolean) => void
}

function ExistingFiles({ exact, disabled, onChange }: ExistingFilesProps) {
  return (
    <Radio.Group label="Existing files" value={String(exact)} onChange={(value) => onChange(value === 'true')}>
      <Radio
        mt="xs"
        value="false"
        disabled={disabled}
        label="Keep later work"
        description="Replaces only files that look encrypted, skips other changed ones, and removes nothing."
      />
      <Radio
        mt="xs"
        value="true"
        disabled={disabled}
        label="Everything as it was"
        description="Also replaces later work, and removes new files, such as those of the attacker."
      />
    </Radio.Group>
  )
}
