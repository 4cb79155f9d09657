import { useQuery } from '@tanstack/react-query'
import { keys } from '../../api/queries'
import type { FileEntry } from '../../api/types'
import { listFolder } from './folder'

type RootEntry = Pick<FileEntry, 'path' | 'original_path' | 'source_path'>

/**
 * Converts paths in a backup to the paths that they had on the client. Root has the entries of
 * the backup's top folder. The result is empty for the output of a command, which had no path.
 * If the top folder has more entries than root, it is the only source.
 */
export function originalPaths(paths: string[], root: RootEntry[], rootHasMore = false): string[] {
  const sources = [...new Set(root.flatMap(({ source_path }) => source_path ?? []))]
  if (sources.length === 0) return []

  return paths.flatMap((path) => {
    if (path === '/') return sources

    const top = root.find((entry) => `${path}/`.startsWith(`${entry.path}/`))
    if (!top && rootHasMore && !`${path}/`.startsWith(`${sources[0]}/`)) return (sources[0] + path).replace('//', '/')
    if (!top?.original_path) return path // the API also takes paths on the client

    return (top.original_path + path.slice(top.path.length)).replace('//', '/')
  })
}

/** Returns the paths on the client for paths in a backup, or undefined while they are not known. */
export function useOriginalPaths(backup: string, paths: string[]): string[] | undefined {
  const root = useQuery({
    queryKey: [...keys.one('backups', backup), 'root'],
    queryFn: () => listFolder(backup, '/'),
    enabled: paths.length > 0,
    staleTime: 'static', // a stored backup never changes
  })

  return root.data && originalPaths(paths, root.data.items, Boolean(root.data.next))
}
