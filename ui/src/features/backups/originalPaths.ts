import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { FileEntry } from '../../api/types'

type RootEntry = Pick<FileEntry, 'path' | 'original_path' | 'source_path'>

/**
 * Converts paths in a backup to the paths that they had on the client. Root has the entries of
 * the backup's top folder. The result is empty for the output of a command, which had no path.
 */
export function originalPaths(paths: string[], root: RootEntry[]): string[] {
  const sources = [...new Set(root.flatMap(({ source_path }) => source_path ?? []))]
  if (sources.length === 0) return []

  return paths.flatMap((path) => {
    if (path === '/') return sources

    const top = root.find((entry) => `${path}/`.startsWith(`${entry.path}/`))
    if (!top?.original_path) return path // the API also takes paths on the client

    return (top.original_path + path.slice(top.path.length)).replace('//', '/')
  })
}

/** Returns the paths on the client for paths in a backup, or undefined while they are not known. */
export function useOriginalPaths(backup: string, paths: string[]): string[] | undefined {
  const root = useQuery({
    queryKey: [...keys.one('backups', backup), 'root'],
    queryFn: () => unwrap(api.GET('/v1/backups/{backup}/files', { params: { path: { backup } } })),
    enabled: paths.length > 0,
    staleTime: Number.POSITIVE_INFINITY, // a stored backup never changes
  })

  return root.data && originalPaths(paths, root.data.items)
}
