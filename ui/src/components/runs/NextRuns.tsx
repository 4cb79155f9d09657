import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, type UseQueryResult, useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { ScheduleInput, Slots } from '../../api/types'
import { durationText } from '../../text/durations'
import { plural, relativeTime, zone, zoneName } from '../../text/format'
import { useNow } from '../hooks'
import { ErrorPanel } from '../page/ErrorPanel'

/** The next runs of a schedule, with the number of other tasks that start at the same time. */
export function NextRuns({ schedule, count = 10 }: { schedule: string; count?: number }) {
  const slots = useQuery({
    queryKey: [...keys.one('schedules', schedule), 'next', count],
    queryFn: () =>
      unwrap(api.GET('/v1/schedules/{schedule}/next', { params: { path: { schedule }, query: { count } } })),
    refetchInterval: 60_000,
  })
  return <SlotList slots={slots} />
}

/** The next runs of a schedule that has not been saved yet. */
export function PreviewRuns({ input, count = 10 }: { input: ScheduleInput; count?: number }) {
  const [body] = useDebouncedValue(input, 300)
  const slots = useQuery({
    queryKey: ['schedules', 'preview', body, count],
    queryFn: () => unwrap(api.POST('/v1/schedules/preview', { params: { query: { count } }, body })),
    placeholderData: keepPreviousData,
    retry: false,
  })
  return <SlotList slots={slots} />
}

const userDayFormat = new Intl.DateTimeFormat('en-GB', { weekday: 'short', day: 'numeric', month: 'short' })
const userTimeFormat = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short' })
const utcDayFormat = new Intl.DateTimeFormat('en-GB', {
  weekday: 'short',
  day: 'numeric',
  month: 'short',
  timeZone: 'UTC',
})

/** Formats a local time of the schedule's zone, such as "Sat 28 Nov, 02:30". */
export function slotTime(local: string): string {
  const [date = '', time = ''] = local.split('T')
  const at = Date.parse(`${date}T00:00:00Z`)
  return Number.isNaN(at) ? local : `${utcDayFormat.format(at)}, ${time.slice(0, 5)}`
}

/** Returns the time of a run for the reader, and for the schedule if its clocks differ. */
export function runTimes({ at, local }: { at: string; local: string }): { mine: string; theirs?: string } {
  const ms = Date.parse(at)
  const mine = `${userDayFormat.format(ms)}, ${userTimeFormat.format(ms)}`
  const theirs = slotTime(local)
  return mine === theirs ? { mine } : { mine, theirs }
}

function SlotList({ slots }: { slots: UseQueryResult<Slots> }) {
  const now = useNow()
  if (slots.error) {
    const problem = asProblem(slots.error)
    if (problem.status === 422) return <p className="cell-muted">Complete the schedule to see its next runs.</p>
    return <ErrorPanel problem={problem} onRetry={() => void slots.refetch()} />
  }
  if (!slots.data) return <p className="cell-muted">Calculating the next runs…</p>
  if (slots.data.items.length === 0) return <p className="cell-muted">This schedule has no runs in the coming years.</p>
  const rows = slots.data.items.map((slot) => ({ ...slot, ...runTimes(slot) }))
  return (
    <>
      <p className="cell-muted">
        Your time zone: {zoneName(zone)}.{' '}
        {slots.data.jitter && `Each task starts up to ${durationText(slots.data.jitter)} after these times.`}
      </p>
      <ol className="slots" aria-label="Next runs">
        {rows.map((slot) => (
          <li key={slot.at}>
            <time dateTime={slot.at}>{slot.mine}</time>
            <span className="cell-muted">{relativeTime(slot.at, now)}</span>
            <span>
              {slot.theirs && <span className="cell-muted">{`${slot.theirs} in ${zoneName(slots.data.zone)} `}</span>}
              {slot.others > 0 && (
                <span className="slot-others" title={slot.tasks.join(', ')}>
                  with {plural(slot.others, 'other task')}
                </span>
              )}
            </span>
          </li>
        ))}
      </ol>
    </>
  )
}
