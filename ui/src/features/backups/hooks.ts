import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { isActive } from '../../components/runs/run'

/** Returns a backup. It is also polled while it runs. */
export function useBackup(id: string) {
  return useQuery({
    queryKey: keys.one('backups', id),
    queryFn: () => unwrap(api.GET('/v1/backups/{backup}', { params: { path: { backup: id } } })),
    enabled: id !== '',
    refetchInterval: ({ state }) => (state.data && isActive(state.data.status) ? 5000 : false),
  })
}
