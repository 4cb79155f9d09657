import { Select } from '@mantine/core'
import type { ScheduleInput } from '../../api/types'
import { standardSchedules, useScheduleNames, withStandardSchedules } from '../../components/form/names'
import { newObject } from '../../components/page/search'
import { NextRuns, PreviewRuns } from '../../components/runs/NextRuns'
import { zone } from '../../text/format'
import type { SectionProps } from './draft'

const shownRuns = 2

/** Returns the request that creates a schedule, if it is a standard one that doesn't exist yet. */
export function missingSchedule(name: string, existing: readonly string[]): ScheduleInput | undefined {
  const isMissing = standardSchedules.includes(name) && !existing.includes(name)
  return isMissing ? { name, standard: true, zone } : undefined
}

/** Chooses the schedule of a task. Nothing can be typed into it, since a typed name would be dropped. */
export function ScheduleField({ draft, set, errors, onNew }: SectionProps & { onNew: () => void }) {
  const existing = useScheduleNames().map(({ value }) => value)
  const missing = missingSchedule(draft.schedule, existing)
  const names = withStandardSchedules(draft.schedule ? [...existing, draft.schedule] : existing)

  return (
    <>
      <Select
        label="Schedule"
        placeholder="Manual runs only"
        data={[...names, { value: newObject, label: 'New…' }]}
        value={draft.schedule || null}
        onChange={(value) => (value === newObject ? onNew() : set({ schedule: value ?? '' }))}
        error={errors.schedule}
        allowDeselect={false}
        clearable
        clearButtonProps={{ 'aria-label': 'No schedule' }}
      />
      {missing && <PreviewRuns input={missing} count={shownRuns} />}
      {!missing && draft.schedule && <NextRuns schedule={draft.schedule} count={shownRuns} />}
    </>
  )
}
