import { useInfiniteQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { joinPath } from '../../text/paths'

/** The most entries that the API returns in one page. */
export const entriesPerPage = 1000

/** Returns a page of a folder in a backup, with the path of the folder. */
export async function listFolder(backup: string, at: string, position: { start?: string; next?: string } = {}) {
  const query = { path: at, limit: entriesPerPage, ...position }
  return { at, ...(await unwrap(api.GET('/v1/backups/{backup}/files', { params: { path: { backup }, query } }))) }
}

/**
 * Returns the first page of a folder, from the name start on. Without a path, it skips top-level
 * folders that contain only one folder, to save the user some clicks.
 */
async function firstPage(backup: string, path: string, start: string) {
  let at = path || '/'
  if (path === '' || start === '') {
    let page = await listFolder(backup, at)
    for (let depth = 0; path === '' && page.total === 1 && page.items[0]?.type === 'directory' && depth < 32; depth++) {
      at = joinPath(at, page.items[0].name)
      page = await listFolder(backup, at)
    }
    if (start === '') return page
  }

  return listFolder(backup, at, { start })
}

/** Reads a folder of a backup page by page, from the name start on. */
export function useFolder(backup: string, path: string, start: string) {
  const folderKey = [...keys.one('backups', backup), 'files', path]
  return useInfiniteQuery({
    queryKey: [...folderKey, start],
    queryFn: ({ pageParam: { at, next } }) =>
      next ? listFolder(backup, at, { next }) : firstPage(backup, path, start),
    initialPageParam: { at: '', next: '' },
    getNextPageParam: ({ at, next }) => (next ? { at, next } : undefined),
    // The old page stays while another start is read, so that the field for it keeps the focus.
    placeholderData: (old, query) => (folderKey.every((part, i) => part === query?.queryKey[i]) ? old : undefined),
    staleTime: 'static', // a stored backup never changes
  })
}
