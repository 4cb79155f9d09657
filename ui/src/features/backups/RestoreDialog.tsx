import { Box, Button, Checkbox, Radio, Select, Text, Textarea, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { useMe } from '../../api/session'
import type { Job } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { Fold } from '../../components/form/Fold'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { ConditionNote } from '../../components/runs/BackupView'
import { DatabaseRestore } from '../../components/runs/DatabaseRestore'
import { useDestinations } from '../../components/runs/destinations'
import { JobBadge, JobState } from '../../components/runs/JobView'
import { changeText, skippedFiles, useJob } from '../../components/runs/jobs'
import { ReadersInput } from '../../components/runs/ReadersInput'
import { readersProblem } from '../../components/runs/readers'
import { dateOf, isActive, titleOf } from '../../components/runs/run'
import { UndoRestore } from '../../components/runs/UndoRestore'
import { plural } from '../../text/format'
import { lines } from '../../text/lines'
import { useBackup } from './hooks'
import { useOriginalPaths } from './originalPaths'
import {
  defaultOptions,
  isComplete,
  overwriteRules,
  type RestoreOptions,
  replacesFiles,
  restoreBody,
} from './restoreOptions'

interface Props {
  backup: string
  /** The paths to restore. The dialog is open while there are any. */
  paths: string[]
  /** The address at which the same can be downloaded, if there is one. */
  download?: string
  onClose: () => void
}

/** Restores files of a backup, with an optional dry run, and shows the progress. */
export function RestoreDialog({ backup, paths, download, onClose }: Props) {
  const [job, setJob] = useState('')
  const [dry, setDry] = useState(false)
  const [chosen, setChosen] = useState(defaultOptions) // they outlast a dry run, but never the dialog
  const close = () => {
    setJob('')
    setChosen(defaultOptions)
    onClose()
  }
  const original = useOriginalPaths(backup, paths)
  const single = paths[0] === '/' ? 'all files' : (original?.[0] ?? paths[0])
  const what = paths.length === 1 ? single : plural(paths.length, 'item')
  const started = (id: string, isDry: boolean) => {
    setJob(id)
    setDry(isDry)
  }
  const title = job !== '' && dry ? `Dry run: restore ${what}` : `Restore ${what}`
  return (
    <Modal opened={paths.length > 0} onClose={close} title={title} size={520}>
      <Origin backup={backup} />
      {paths.length > 0 && job === '' && (
        <FormOfKind
          backup={backup}
          paths={paths}
          download={download}
          onClose={close}
          onStarted={started}
          chosen={chosen}
          set={(change) => setChosen({ ...chosen, ...change })}
        />
      )}
      {job !== '' && <RestoreProgress id={job} onStarted={started} onBack={() => setJob('')} onClose={close} />}
    </Modal>
  )
}

function Origin({ backup }: Pick<Props, 'backup'>) {
  const { data } = useBackup(backup)
  return (
    data && (
      <Box mb="sm">
        <Text c="var(--muted)" mb="sm">{`From the backup of ${titleOf(data)}, ${dateOf(data)}`}</Text>
        <ConditionNote backup={data} />
      </Box>
    )
  )
}

interface FormProps extends Props {
  onStarted: (job: string, dry: boolean) => void
  chosen: RestoreOptions
  set: (change: Partial<RestoreOptions>) => void
}

const maxListedPaths = 8

/** Lists the paths that a restore to the original location writes. */
function OriginalLocation({ backup, paths }: Omit<Props, 'onClose'>) {
  const original = useOriginalPaths(backup, paths) ?? []

  return (
    <>
      {original.slice(0, maxListedPaths).map((path) => (
        <code key={path} className="original-path">
          {path}
        </code>
      ))}
      {original.length > maxListedPaths && `and ${plural(original.length - maxListedPaths, 'other path')}. `}
      On the machine that they came from, unless you choose another one.
    </>
  )
}

interface ExcludesAndRoomProps {
  options: RestoreOptions
  set: (change: Partial<RestoreOptions>) => void
  error?: string
}

function ExcludesAndRoom({ options, set, error }: ExcludesAndRoomProps) {
  const excluded = lines(options.exclude).join(', ') || 'nothing'
  const summary = `Leaves out ${excluded}.${options.checkRoom ? '' : ' Does not check the free space.'}`
  return (
    <Fold title="Files to leave out, and free space" summary={summary} hasError={error !== undefined}>
      <Textarea
        label="Exclude"
        description="Whole paths on the client, or patterns as in .gitignore, one per line. They stay as they are."
        classNames={{ input: 'mono-input' }}
        rows={3}
        value={options.exclude}
        onChange={(e) => set({ exclude: e.currentTarget.value })}
        error={error}
        spellCheck={false}
      />
      <Checkbox
        label="Check the room first"
        description="Changes nothing if the files don't seem to fit."
        checked={options.checkRoom}
        onChange={(e) => set({ checkRoom: e.currentTarget.checked })}
      />
    </Fold>
  )
}

function FormOfKind(props: FormProps) {
  const { data } = useBackup(props.backup)
  if (!data?.covers || !props.paths.includes('/')) return <Form {...props} />

  return <DatabaseRestore backup={data.id} client={data.client} reader={data.node} spans={data.covers} />
}

function Form({ backup, paths, download, onClose, onStarted, chosen, set }: FormProps) {
  const mayDownload = !useMe().no_download
  const { client_id: client = '', node } = useBackup(backup).data ?? {}
  const nodes = useDestinations(client, node)
  const hasOrigin = useOriginalPaths(backup, paths)?.length !== 0 // the output of a command has none
  const origin = chosen.origin && hasOrigin
  const defaultNode = origin ? undefined : nodes.find(({ home, disabled }) => home && !disabled)
  const options = { ...chosen, origin, node: chosen.node || (defaultNode?.value ?? '') }
  const { busy, problem, send } = useSend()
  const ready = isComplete(options)
  const exact = options.overwrite === 'exact'
  const rule = overwriteRules.find(({ value }) => value === options.overwrite)
  const readersError = problem?.fields.readers

  const startRestore = (dry: boolean) =>
    send(async () => {
      const body = restoreBody(paths, options, dry)
      const job = await unwrap(api.POST('/v1/backups/{backup}/restore', { params: { path: { backup } }, body }))
      onStarted(job.id, dry)
    })
  const submit = () => startRestore(exact)

  return (
    <ChangeForm name="restore" onSubmit={submit} className="dialog form">
      <Radio.Group
        label="Destination"
        value={options.origin ? 'origin' : 'target'}
        onChange={(value) => set({ origin: value === 'origin' })}
      >
        <div className="choices choices-tight">
          <Radio
            value="origin"
            label="Original location"
            description={hasOrigin && <OriginalLocation backup={backup} paths={paths} />}
            disabled={!hasOrigin}
          />
          <Radio value="target" label="Folder on a node" />
        </div>
      </Radio.Group>
      <Select
        label="Node"
        description="It writes the files."
        placeholder={options.origin ? 'The machine that the files came from' : 'Choose a node'}
        data={nodes.map(({ value, disabled }) => ({ value, label: value, disabled }))}
        value={options.node || null}
        onChange={(value) => set({ node: value ?? '' })}
        error={problem?.fields.node}
        clearable={options.origin}
        clearButtonProps={{ 'aria-label': 'The machine that the files came from' }}
      />
      {!options.origin && (
        <TextInput
          label="Folder"
          data-autofocus
          description="Without the right data:write, it must be new or empty, and in a restore folder of the node."
          placeholder="/srv/restore/files"
          value={options.target}
          onChange={(e) => set({ target: e.currentTarget.value })}
          error={
            problem?.fields.target ??
            (options.target !== '' && !options.target.trim().startsWith('/')
              ? 'Enter a path that begins with /'
              : undefined)
          }
          spellCheck={false}
          autoComplete="off"
        />
      )}
      <Fold
        title="Existing files, owners and readers"
        summary={rule && `${rule.label}. ${rule.note}${options.noUndo && replacesFiles(options) ? ' No undo.' : ''}`}
        hasError={readersError !== undefined}
      >
        <Radio.Group label="Existing files" value={options.overwrite} onChange={(overwrite) => set({ overwrite })}>
          <div className="choices choices-tight">
            {overwriteRules.map(({ value, label, note }) => (
              <Radio key={value} value={value} label={label} description={note || undefined} />
            ))}
          </div>
        </Radio.Group>
        {replacesFiles(options) && (
          <Checkbox
            label="Store the replaced and removed files first"
            description="They go to the bin, so that you can undo the restore."
            checked={!options.noUndo}
            onChange={(e) => set({ noUndo: !e.currentTarget.checked })}
          />
        )}
        <Checkbox
          label="Match owners by name"
          description={
            'Assigns files to the users and groups with the same names on the node. ' +
            'Otherwise, the numeric IDs are restored.'
          }
          checked={options.byName}
          onChange={(e) => set({ byName: e.currentTarget.checked })}
        />
        <ReadersInput
          description="Backup managers that restore the files together. Each needs the folder mounted at the same path."
          value={options.readers}
          onChange={(readers) => set({ readers })}
          error={readersError}
        />
      </Fold>
      <ExcludesAndRoom options={options} set={set} error={problem?.fields.exclude} />
      {problem && <ErrorPanel problem={problem} />}
      <div className="dialog-buttons">
        {download && mayDownload && (
          <Button variant="subtle" component="a" href={download} download mr="auto">
            Download
          </Button>
        )}
        <Button variant="default" onClick={onClose}>
          Cancel
        </Button>
        {!exact && (
          <Button
            variant="default"
            disabled={!ready || busy || readersProblem(options.readers) !== undefined}
            onClick={() => void startRestore(true)}
          >
            Dry run
          </Button>
        )}
        <Button type="submit" disabled={!ready} loading={busy}>
          {exact ? 'Preview' : 'Restore'}
        </Button>
      </div>
    </ChangeForm>
  )
}

interface RestoreProgressProps extends Pick<FormProps, 'onStarted' | 'onClose'> {
  id: string
  onBack: () => void
}

type Rule = { exact: true } | { overwrite: 'beside' | 'always' }

/** Repeats a restore or a dry run on the same node, with another rule for existing files. */
function restoreAgain(job: Job, rule: Rule) {
  const { backup, path, paths, node, origin, target, owners, readers, exclude, no_undo, check_room = false } = job
  const body = {
    ...(paths ? { paths } : { path }),
    node,
    origin,
    target,
    owners,
    readers,
    exclude,
    no_undo,
    check_room,
    ...rule,
  }
  return unwrap(api.POST('/v1/backups/{backup}/restore', { params: { path: { backup } }, body }))
}

function RestoreProgress({ id, onStarted, onBack, onClose }: RestoreProgressProps) {
  const { data: job, error, refetch } = useJob('restores', id)
  const { busy, problem, send } = useSend()
  const confirm = (rule: Rule) => void send(async () => onStarted((await restoreAgain(job!, rule)).id, false))
  const previewed = job?.exact && job.dry_run && ['succeeded', 'warning'].includes(job.status)
  return (
    <div className="dialog">
      {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
      {job && (
        <>
          <p className="restore-head">
            {restoreHeadline(job)} <JobBadge job={job} />
          </p>
          <JobState job={job} />
          {job.undo_until && <UndoRestore key={job.id} restore={job} />}
          {isActive(job.status) && (
            <p className="cell-muted">You can close this dialog. The Restores page shows the progress.</p>
          )}
        </>
      )}
      {problem && <ErrorPanel problem={problem} />}
      <div className="dialog-buttons">
        {job?.dry_run && (
          <Button variant="default" onClick={onBack}>
            Back
          </Button>
        )}
        {job && skippedFiles(job) > 0 && (
          <>
            <Button variant="default" disabled={busy} onClick={() => confirm({ overwrite: 'beside' })}>
              Keep both
            </Button>
            <Button
              color="danger"
              title="The existing files go to the bin, so you can undo this."
              disabled={busy}
              onClick={() => confirm({ overwrite: 'always' })}
            >
              Replace
            </Button>
          </>
        )}
        {previewed ? (
          <Button color="danger" loading={busy} onClick={() => confirm({ exact: true })}>
            Restore and remove
          </Button>
        ) : (
          <Button onClick={onClose}>Close</Button>
        )}
      </div>
    </div>
  )
}

function restoreHeadline(job: Job): string {
  const where = job.origin ? 'to the original location' : `to ${job.target}`
  const node = job.node ? ` on ${job.node}` : ''
  if (!job.dry_run) return `Restore ${where}${node}`
  return isActive(job.status)
    ? `Dry run: checking what a restore ${where}${node} would change`
    : `Dry run, nothing was written. A restore ${where}${node} would change: ${changeText(job)}`
}
