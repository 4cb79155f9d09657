import { Button, Checkbox, Radio } from '@mantine/core'
import { useQueries, useQuery } from '@tanstack/react-query'
import { useRef, useState } from 'react'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Backup, Job } from '../../api/types'
import { Modal } from '../../components/dialog/Dialog'
import { Action } from '../../components/page/Action'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { JobBadge } from '../../components/runs/JobView'
import { changeText, jobQuery } from '../../components/runs/jobs'
import { isActive, waitText } from '../../components/runs/run'
import { dateTime, plural } from '../../text/format'
import {
  type Attempt,
  attackedBackups,
  hasPassed,
  queuesOf,
  type RecoveryOptions,
  recover,
  sourcesOf,
} from './recovery'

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

type Stage = 'choice' | 'preview' | 'restore'

/** Restores the chosen tasks from their last good backups, after a preview. */
function Recovery({ onClose }: { onClose: () => void }) {
  // The list stays as the user has seen it, also when new backups arrive.
  const attacked = useQuery({
    queryKey: keys.attacked,
    queryFn: attackedBackups,
    gcTime: 0,
    staleTime: 'static',
  })
  const [leftOut, setLeftOut] = useState<string[]>([])
  const [exact, setExact] = useState(false)
  const [stage, setStage] = useState<Stage>('choice')
  const currentRun = useRef<RecoveryOptions>(undefined)
  const [attempts, setAttempts] = useState<Record<string, Attempt>>({})

  const jobIds = Object.values(attempts).flatMap(({ jobs }) => jobs)
  const jobs = useQueries({ queries: jobIds.map((id) => jobQuery('restores', id)) })
  const jobsOf = ({ id }: Backup) =>
    jobs.flatMap(({ data }) => (data && attempts[id]?.jobs.includes(data.id) ? data : []))

  if (attacked.error) return <ErrorPanel problem={asProblem(attacked.error)} />
  if (!attacked.data) return <p className="cell-muted">Loading…</p>

  const chosen = attacked.data.filter(({ id, good_backup }) => good_backup && !leftOut.includes(id))
  const previewed = chosen.filter(
    (backup) => jobsOf(backup).filter(hasPassed).length === sourcesOf(backup, exact).length,
  )

  const goTo = (next: Stage) => {
    currentRun.current = undefined // late answers belong to the stage before
    setAttempts({})
    setStage(next)
  }

  const start = (backups: Backup[], next: Stage) => {
    const options = { dryRun: next === 'preview' }
    goTo(next)
    currentRun.current = options

    for (const queue of queuesOf(backups, exact)) {
      void recover(queue, options, (id, { jobs, refusal }) => {
        if (currentRun.current !== options) return
        setAttempts((all) => ({ ...all, [id]: { jobs: [...(all[id]?.jobs ?? []), ...jobs], refusal } }))
      })
    }
  }

  const choose = (id: string, isChosen: boolean) =>
    setLeftOut(isChosen ? leftOut.filter((other) => other !== id) : [...leftOut, id])

  return (
    <div className="recovery">
      <p>Remove the attacker first, or the files may be encrypted again.</p>
      <p>Later work that was lost or encrypted is only in the suspicious backups, which stay for 30 days.</p>
      {queuesOf(chosen, exact).some((queue) => queue.length > 1) && (
        <p>Some restores wait for others. Keep this page open until the last one has begun.</p>
      )}
      <ul aria-label="Tasks">
        {attacked.data.map((backup) => (
          <li key={backup.id}>
            <Checkbox
              label={`${backup.client}, task ${backup.task}`}
              description={sourceText(backup, exact)}
              checked={chosen.includes(backup)}
              disabled={!backup.good_backup || stage !== 'choice'}
              onChange={(event) => choose(backup.id, event.currentTarget.checked)}
            />
            {jobsOf(backup).map((job) => (
              <Result key={job.id} job={job} />
            ))}
            {attempts[backup.id]?.refusal && <p role="alert">{attempts[backup.id]?.refusal}</p>}
          </li>
        ))}
      </ul>
      <ExistingFiles exact={exact} disabled={stage !== 'choice'} onChange={setExact} />
      <div className="dialog-buttons">
        <Button variant="default" onClick={stage === 'preview' ? () => goTo('choice') : onClose}>
          {{ choice: 'Cancel', preview: 'Back', restore: 'Close' }[stage]}
        </Button>
        {stage === 'choice' && (
          <Button disabled={chosen.length === 0} onClick={() => start(chosen, 'preview')}>
            Preview
          </Button>
        )}
        {stage === 'preview' && (
          <Button color="danger" disabled={!previewed[0]} onClick={() => start(previewed, 'restore')}>
            Restore {previewed.length} of {plural(chosen.length, 'task')}
          </Button>
        )}
      </div>
    </div>
  )
}

function sourceText(backup: Backup, exact: boolean): string {
  if (!backup.good_backup) return 'It has no good backup.'

  const others = sourcesOf(backup, exact).length - 1
  const text = `From the backup of ${dateTime(backup.good_backup.started_at)}`
  return others > 0 ? `${text}, with files from ${plural(others, 'other backup')}` : text
}

function Result({ job }: { job: Job }) {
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
