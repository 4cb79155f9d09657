import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Backup } from '../../api/types'
import { dateOf } from './run'

/**
 * Returns the newest usable backup that matches a filter, and the newest stored one if it was passed over.
 * Without a usable backup, it returns the newest one on a removable disk, or else the newest stored one, whose intact
 * files can still be restored.
 */
export function useNewestBackup(filter: { task?: string[]; client?: string[]; origin?: string[] }, enabled = true) {
  const stored = { ...filter, status: ['succeeded', 'warning'], sort: '-started_at', limit: 1 }
  const newest = useFirst(stored, enabled)
  const isUnusable = Boolean(newest.backup?.condition) && !newest.backup?.usable
  const usable = useFirst({ ...stored, usable: ['true'] }, isUnusable)
  const hasNoUsable = isUnusable && usable.isKnown && !usable.backup
  const offSite = useFirst({ ...stored, condition: ['off_site'] }, hasNoUsable)

  const best = hasNoUsable ? offSite : usable
  const staysNewest = !isUnusable || (best.isKnown && (best.backup ?? newest.backup)?.id === newest.backup?.id)
  return staysNewest ? { ...newest, passedOver: undefined } : { ...best, passedOver: newest.backup }
}

function useFirst(query: { limit: number; usable?: string[]; condition?: string[] }, enabled: boolean) {
  const { data } = useQuery({
    queryKey: keys.top('backups', query),
    queryFn: () => unwrap(api.GET('/v1/backups', { params: { query } })),
    enabled,
  })
  return { backup: data?.items[0], isKnown: data !== undefined }
}

/** Explains why an older backup is used. */
export function passedOverText(backup: Backup): string {
  return `The newer backup (${dateOf(backup)}) was passed over, because it ${backup.condition_text}.`
}
