import { api, unwrap } from '../../api/client'
import { type Named, sendEach } from '../../components/change/sendEach'
import { plural } from '../../text/format'

interface Change {
  enabled?: boolean
  paused?: boolean
  paused_until?: string
}

/** Applies the same change to several schedules. Returns the ids that failed. */
export function changeSchedules(schedules: Named[], body: Change, done: string): Promise<string[]> {
  return sendEach(
    schedules,
    (n) => `${plural(n, 'schedule')} ${done}.`,
    (schedule) => unwrap(api.PATCH('/v1/schedules/{schedule}', { params: { path: { schedule } }, body })),
  )
}
