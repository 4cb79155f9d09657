import { Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { optional, wholeNumber } from '../../components/form/checks'
import { FormFoot } from '../../components/form/FormFoot'
import { allTasks, useNodeNames } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { useNow } from '../../components/hooks'
import { ConditionNote } from '../../components/runs/BackupView'
import { passedOverText, useNewestBackup } from '../../components/runs/newest'
import { ReadersInput } from '../../components/runs/ReadersInput'
import { readersBody } from '../../components/runs/readers'
import { ownedByCluster } from '../../components/sesam/origin'
import { bytes, relativeTime } from '../../text/format'

interface Props {
  kind: 'drills' | 'verifications'
  opened: boolean
  onClose: () => void
}

/** Starts a restore drill or a verification of a task's latest backup. */
export function CheckDialog({ kind, opened, onClose }: Props) {
  return (
    <Modal
      opened={opened}
      onClose={onClose}
      title={kind === 'drills' ? 'Run restore drill' : 'Verify backup'}
      size={440}
    >
      {opened && <Body kind={kind} onClose={onClose} />}
    </Modal>
  )
}

function Body({ kind, onClose }: Pick<Props, 'kind' | 'onClose'>) {
  const navigate = useNavigate()
  const tasks = ownedByCluster(useQuery(allTasks).data ?? [])
  const nodes = useNodeNames()
  const now = useNow()
  const form = useDraft(`${kind}/new`, { task: '', node: '', size: '', readers: '' })
  const { task, node, size, readers } = form.values
  const { backup, passedOver, isKnown } = useNewestBackup({ task: [task] }, task !== '')
  const { busy, problem, send } = useSend()
  const drill = kind === 'drills'

  const submit = () => {
    if (!backup) return
    void send(async () => {
      const rest = { params: { path: { backup: backup.id } } }
      const where = node === '' ? {} : { node }
      const n = Number(size) || undefined
      const job = drill
        ? await unwrap(api.POST('/v1/backups/{backup}/drill', { ...rest, body: { ...where, ...(n && { files: n }) } }))
        : await unwrap(
            api.POST('/v1/backups/{backup}/verify', {
              ...rest,
              body: { ...where, ...(n && { percent: n }), ...readersBody(readers) },
            }),
          )
      form.forget()
      onClose()
      await navigate({ to: drill ? '/drills' : '/verifications', search: { job: job.id } })
    })
  }

  return (
    <ChangeForm name="jobs-check" className="dialog" onSubmit={submit}>
      <Select
        label="Task"
        description={
          backup
            ? `Latest backup: ${relativeTime(backup.finished_at, now)}, ${bytes(backup.stats.bytes)}`
            : isKnown
              ? 'This task has no stored backup yet.'
              : 'The latest backup of the task is used.'
        }
        inputWrapperOrder={['label', 'input', 'description']}
        placeholder="Choose a task"
        data={tasks.map(({ id, name }) => ({ value: id, label: name }))}
        limit={200}
        value={task || null}
        onChange={(value) => form.set({ task: value ?? '' })}
        searchable
        data-autofocus
      />
      {passedOver && <p className="drawer-reason">{passedOverText(passedOver)}</p>}
      {backup && <ConditionNote backup={backup} />}
      <Select
        label="Node"
        placeholder="Any backup manager"
        data={nodes.map((n) => n.value)}
        value={node || null}
        onChange={(value) => form.set({ node: value ?? '' })}
        clearable
        clearButtonProps={{ 'aria-label': 'Any backup manager' }}
        error={problem?.fields.node}
      />
      <CheckedInput
        label={drill ? 'Number of files' : 'Share of the data to read (%)'}
        placeholder={drill ? 'Default from the settings' : '100'}
        inputMode="numeric"
        value={size}
        check={optional(drill ? wholeNumber(1) : wholeNumber(1, 100))}
        onChange={(text) => form.set({ size: text })}
        error={problem?.fields[drill ? 'files' : 'percent']}
      />
      {!drill && (
        <ReadersInput
          description="Backup managers that read the data together."
          value={readers}
          onChange={(text) => form.set({ readers: text })}
          error={problem?.fields.readers}
        />
      )}
      <FormFoot
        submitLabel={drill ? 'Run drill' : 'Verify'}
        busy={busy}
        disabled={!backup}
        problem={problem}
        draft={form}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
