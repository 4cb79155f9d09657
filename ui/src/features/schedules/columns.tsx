import type { Schedule } from '../../api/types'
import { IconSchedules } from '../../components/icons'
import type { Column } from '../../components/list/column'
import { Ago } from '../../components/page/Ago'
import { NameCell, OriginMark } from '../../components/sesam/OriginView'
import { isRemote } from '../../components/sesam/origin'
import { StateBadge } from '../../components/status/StateBadge'
import { switchStates } from '../../components/status/states'
import { durationText } from '../../text/durations'
import { dateTime, plural } from '../../text/format'
import { whenText } from './draft'

/** Returns the state to show. */
export function shownState(schedule: Pick<Schedule, 'enabled' | 'paused'>): keyof typeof switchStates {
  if (!schedule.enabled) return 'disabled'
  return schedule.paused ? 'paused' : 'enabled'
}

export function ScheduleBadge({ schedule }: { schedule: Schedule }) {
  const until = schedule.paused && schedule.paused_until ? `until ${dateTime(schedule.paused_until)}` : undefined
  return <StateBadge look={switchStates[shownState(schedule)]} title={until} />
}

const emptyCell = <span className="cell-muted">–</span>

/** Describes what happens to missed runs. */
export function missedText(missed: string): string {
  return missed === 'skip' ? 'skipped' : 'caught up once'
}

/** The columns of the list of schedules. */
export const scheduleColumns: Column<Schedule>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(160px, 2fr)',
    sort: 'name',
    cell: (schedule) => <NameCell icon={IconSchedules} row={schedule} />,
  },
  {
    id: 'enabled',
    title: 'State',
    width: '100px',
    sort: 'enabled',
    cell: (schedule) => <ScheduleBadge schedule={schedule} />,
  },
  {
    id: 'next',
    title: 'Next run',
    width: '92px',
    cell: (schedule) => (schedule.next_at ? <Ago at={schedule.next_at} /> : emptyCell),
  },
  {
    id: 'when',
    title: 'When',
    width: 'minmax(150px, 1.6fr)',
    sort: 'cron',
    cell: (schedule) => whenText(schedule) || emptyCell,
  },
  {
    id: 'zone',
    title: 'Time zone',
    width: 'minmax(90px, 0.9fr)',
    sort: 'zone',
    cell: (schedule) => schedule.zone || emptyCell,
  },
  {
    id: 'window',
    title: 'Window',
    width: 'minmax(86px, 0.9fr)',
    cell: (schedule) => durationText(schedule.window) || emptyCell,
  },
  {
    id: 'missed',
    title: 'Missed runs',
    width: 'minmax(110px, 0.8fr)',
    cell: (schedule) =>
      isRemote(schedule) ? emptyCell : <span className="cell-muted">{missedText(schedule.missed)}</span>,
  },
  {
    id: 'tasks',
    title: 'Tasks',
    width: '64px',
    cell: (schedule) => <span className="cell-number">{schedule.tasks}</span>,
  },
]

/** Card layout for narrow screens. */
export function ScheduleCard({ schedule }: { schedule: Schedule }) {
  return (
    <>
      <span className="card-name">{schedule.name}</span>
      <span>
        <ScheduleBadge schedule={schedule} />
      </span>
      <span className="card-note">
        {isRemote(schedule) ? (
          <OriginMark row={schedule} />
        ) : (
          `${whenText(schedule)}, ${plural(schedule.tasks, 'task')}`
        )}
      </span>
      <span className="card-side">{schedule.next_at && <Ago at={schedule.next_at} />}</span>
    </>
  )
}
