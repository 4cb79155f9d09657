import { Checkbox, MultiSelect, Select, TextInput } from '@mantine/core'
import { CheckedInput, CheckedLines } from '../../components/form/CheckedInput'
import { aDuration, type Check, labelPairs, optional, wholeNumber } from '../../components/form/checks'
import { Fold } from '../../components/form/Fold'
import { useNodeNames, useSchedules } from '../../components/form/names'
import { ReadersInput } from '../../components/runs/ReadersInput'
import { capitalise, limitProblem } from '../../text/format'
import { rules } from '../../text/retention'
import type { SectionProps } from './draft'
import { hasTimedLimits, keptBy } from './draft'
import { KeptList } from './RetentionPreview'

/** Everything about a task that has a sensible default. */
export function TaskOptions(part: SectionProps & { defaultName: string }) {
  const { draft, set, errors, defaultName } = part
  return (
    <>
      <TextInput
        label="Name"
        placeholder={defaultName}
        value={draft.name}
        onChange={(e) => set({ name: e.currentTarget.value })}
        error={errors.name}
        autoComplete="off"
        spellCheck={false}
      />
      <RetentionSection {...part} />
      {draft.kind === 'paths' && (
        <Lines
          label="Exclude"
          note="Whole paths, or patterns as in .gitignore, one per line."
          value={draft.exclude}
          onChange={(exclude) => set({ exclude })}
          error={errors.exclude}
        />
      )}
      <Lines
        label="Labels"
        note="key=value, one per line"
        value={draft.labels}
        onChange={(labels) => set({ labels })}
        check={labelPairs}
        error={errors.labels}
      />
      {draft.kind === 'paths' && <MountSection {...part} />}
      <AdvancedSection {...part} />
    </>
  )
}

function MountSection({ draft, set, errors }: SectionProps) {
  return (
    <Fold title="Mounts and snapshots" hasError={errors.as !== undefined}>
      <Checkbox
        label="Stay on one file system"
        description="Excludes other file systems that are mounted below the paths."
        checked={draft.one_file_system}
        onChange={(e) => set({ one_file_system: e.currentTarget.checked })}
      />
      <Checkbox
        label="Skip snapshots"
        description="Excludes snapshots, read-only images and mounts of containers below the paths."
        checked={draft.exclude_snapshots}
        onChange={(e) => set({ exclude_snapshots: e.currentTarget.checked })}
      />
      <Lines
        label="Original location"
        note="If you back up a snapshot: the folder that it stands for, such as /srv. One line for each path."
        value={draft.as}
        onChange={(as) => set({ as })}
        error={errors.as}
      />
    </Fold>
  )
}

interface LinesProps {
  label: string
  note: string
  value: string
  onChange: (value: string) => void
  check?: Check
  error?: string
}

/** A text field with one entry per line. */
export function Lines({ label, note, value, onChange, check, error }: LinesProps) {
  return (
    <CheckedLines
      label={label}
      description={note}
      classNames={{ input: 'mono-input' }}
      rows={3}
      value={value}
      check={check}
      onChange={onChange}
      error={error}
    />
  )
}

function RetentionSection({ draft, set, errors, task }: SectionProps) {
  const schedules = useSchedules().data?.items
  const zone = draft.schedule ? schedules?.find(({ name }) => name === draft.schedule)?.zone : 'UTC'
  return (
    <fieldset className="form-section">
      <legend>Retention</legend>
      <p className="cell-muted">Number of backups to keep. Without any number, all backups are kept.</p>
      <div className="form-row">
        {rules.map((rule) => (
          <CheckedInput
            key={rule}
            label={rule === 'last' ? 'Latest' : capitalise(rule)}
            inputMode="numeric"
            value={draft.retention[rule]}
            check={optional(wholeNumber(0))}
            onChange={(text) => set({ retention: { ...draft.retention, [rule]: text } })}
          />
        ))}
      </div>
      {errors.retention && <p className="form-error">{errors.retention}</p>}
      {task && rules.every((rule) => /^\s*\d*\s*$/.test(draft.retention[rule])) && (
        <KeptList task={task.id} retention={keptBy(draft)} zone={zone} />
      )}
    </fieldset>
  )
}

/** The fields of the section that is folded at first. An error in one of them unfolds it. */
export const advancedFields = [
  'nodes',
  'priority',
  'retry',
  'pause',
  'max_runtime',
  'max_age',
  'rate',
  'bandwidth',
  'readers',
  'max_reads',
  'pre',
  'post',
  'command_user',
  'command_timeout',
  'drill_check',
  'drill_node',
  'drill_timeout',
]

function ReadingFields({ draft, set, errors }: SectionProps) {
  return (
    <>
      <ReadersInput
        description="Backup managers that read a large share together. Each needs it mounted at the same path."
        value={draft.readers}
        onChange={(readers) => set({ readers })}
        error={errors.readers}
      />
      <CheckedInput
        label="Reads at once"
        description="Most operations at once on the source, for all readers together. Protects a busy file server."
        placeholder="Automatic"
        inputMode="numeric"
        value={draft.max_reads}
        check={optional(wholeNumber(0))}
        onChange={(text) => set({ max_reads: text })}
        error={errors.max_reads}
      />
    </>
  )
}

const checks = {
  priority: wholeNumber(-100, 100),
  attempts: wholeNumber(1),
  pause: aDuration,
  max_runtime: aDuration,
  max_age: aDuration,
  rate: limitProblem,
  command_timeout: aDuration,
  drill_timeout: aDuration,
}

function AdvancedSection({ draft, set, errors, task }: SectionProps) {
  const nodes = useNodeNames()
  const entry = (key: keyof typeof checks, label: string, placeholder: string, error?: string) => (
    <CheckedInput
      label={label}
      placeholder={placeholder}
      value={draft[key]}
      check={optional(checks[key])}
      onChange={(text) => set({ [key]: text })}
      error={error}
    />
  )
  return (
    <Fold title="Nodes, limits and commands" hasError={advancedFields.some((field) => errors[field])}>
      <MultiSelect
        label="Runs on"
        placeholder={draft.nodes.length === 0 ? 'The first one that reads it' : undefined}
        data={nodes.map((n) => n.value)}
        value={draft.nodes}
        onChange={(values) => set({ nodes: values })}
        error={errors.nodes}
        searchable
        hidePickedOptions
      />
      {draft.kind === 'paths' && <ReadingFields draft={draft} set={set} errors={errors} />}
      <div className="form-row">
        {entry('priority', 'Priority', '-100 to 100', errors.priority)}
        {entry('attempts', 'Attempts', '1', errors.attempts ?? (errors.pause ? undefined : errors.retry))}
        {entry('pause', 'Retry delay', '1m', errors.pause)}
      </div>
      <div className="form-row">
        {entry('max_runtime', 'Maximum runtime', 'No limit', errors.max_runtime)}
        {entry('max_age', 'Maximum backup age', 'From schedule', errors.max_age)}
        {task && hasTimedLimits(task)
          ? null
          : entry('rate', 'Bandwidth (MiB/s)', 'No limit', errors.rate ?? errors.bandwidth)}
      </div>
      {task && hasTimedLimits(task) && (
        <p className="cell-muted">
          This task has bandwidth limits by time of day. Use “bcm task update” to change them.
        </p>
      )}
      <Lines
        label="Pre-backup command"
        note="If it fails, the backup fails. One argument per line."
        value={draft.pre}
        onChange={(pre) => set({ pre })}
        error={errors.pre}
      />
      <Lines
        label="Post-backup command"
        note="Runs even if the backup fails. One argument per line."
        value={draft.post}
        onChange={(post) => set({ post })}
        error={errors.post}
      />
      {entry('command_timeout', 'Time limit of each command', '10m', errors.command_timeout)}
      <TextInput
        label="Run commands as"
        description="A user on the backup manager, such as postgres."
        placeholder="User of the agent"
        value={draft.command_user}
        onChange={(e) => set({ command_user: e.currentTarget.value })}
        error={errors.command_user}
        spellCheck={false}
        autoComplete="off"
      />
      {task && (task.secrets ?? []).length > 0 && (
        <p className="cell-muted">
          Secrets available to the commands: {task.secrets!.join(', ')}. Use “bcm task update --secret” to change them.
        </p>
      )}
      <Lines
        label="Check of drills"
        note="Commands that test the whole restored backup in a sandbox, such as: check-sqlite app.db"
        value={draft.drill_check}
        onChange={(drill_check) => set({ drill_check })}
        error={errors.drill_check}
      />
      <div className="form-row">
        <Select
          label="Drills run on"
          placeholder="Any backup manager"
          data={[...new Set([draft.drill_node, ...nodes.map((n) => n.value)])].filter(Boolean)}
          value={draft.drill_node || null}
          onChange={(value) => set({ drill_node: value ?? '' })}
          error={errors.drill_node}
        />
        {entry('drill_timeout', 'Time limit of the check', '30m', errors.drill_timeout)}
      </div>
    </Fold>
  )
}
