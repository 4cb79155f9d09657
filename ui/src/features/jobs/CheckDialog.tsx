import { Select, TextInput } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import type { FormEvent } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { Modal } from '../../components/dialog/Dialog'
import { FormFoot } from '../../components/form/FormFoot'
import { useNodeNames, useTaskNames } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { useSend } from '../../components/form/useSend'
import { useNow } from '../../components/hooks'
import { ConditionNote } from '../../components/runs/BackupView'
import { passedOverText, useNewestBackup } from '../../components/runs/newest'
import { ReadersInput } from '../../components/runs/ReadersInput'
import { readersBody, readersProblem } from '../../components/runs/readers'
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
  const queries = useQueryClient()
  const navigate = useNavigate()
  const tasks = useTaskNames()
  const nodes = useNodeNames()
  const now = useNow()
  const form = useDraft(`${kind}/new`, { task: '', node: '', size: '', readers: '' })
  const { task, node, size, readers } = form.values
  const { backup, passedOver, isKnown } = useNewestBackup({ task: [task] }, task !== '')
  const { busy, problem, send } = useSend()
  const drill = kind === 'drills'
  const badReaders = readersProblem(readers)

  const submit = (event: FormEvent) => {
    event.preventDefault()
    if (!backup || badReaders) return
    void send(async (requestKey) => {
      const rest = { params: { path: { backup: backup.id } }, headers: { 'Bcm-Request-Id': requestKey } }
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
      await queries.invalidateQueries({ queryKey: keys.all(kind) })
      form.forget()
      onClose()
      await navigate({ to: drill ? '/drills' : '/verifications', search: { job: job.id } })
    })
  }

  return (
    <form className="dialog" onSubmit={submit}>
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
        data={tasks.map((t) => t.value)}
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
      <TextInput
        label={drill ? 'Number of files' : 'Share of the data to read (%)'}
        placeholder={drill ? 'Default from the settings' : '100'}
        inputMode="numeric"
        value={size}
        onChange={(e) => form.set({ size: e.currentTarget.value.replace(/\D/g, '') })}
        error={problem?.fields[drill ? 'files' : 'percent']}
      />
      {!drill && (
        <ReadersInput
          description="Backup managers that read the data together."
          value={readers}
          onChange={(text) => form.set({ readers: text })}
          error={badReaders ?? problem?.fields.readers}
        />
      )}
      <FormFoot
        submitLabel={drill ? 'Run drill' : 'Verify'}
        busy={busy}
        disabled={!backup || badReaders !== undefined}
        problem={problem}
        fields={['node', 'files', 'percent', 'readers']}
        draft={form}
        onCancel={onClose}
      />
    </form>
  )
}
