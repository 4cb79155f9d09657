import { useQueryClient } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { runForEach } from '../../components/page/notify'
import { plural } from '../../text/format'

interface Change {
  enabled?: boolean
  paused?: boolean
  paused_until?: string
}

/** Applies the same change to several schedules. Returns the ids that failed. */
export function useChangeSchedules() {
  const client = useQueryClient()
  return async (ids: string[], body: Change, done: string): Promise<string[]> => {
    const failed = await runForEach(
      ids,
      (n) => `${plural(n, 'schedule')} ${done}.`,
      (schedule) => unwrap(api.PATCH('/v1/schedules/{schedule}', { params: { path: { schedule } }, body })),
    )
    await client.invalidateQueries({ queryKey: keys.all('schedules') })
    return failed
  }
}
