/** Returns the path of an entry in a folder. */
export function joinPath(folder: string, name: string): string {
  return folder === '/' ? `/${name}` : `${folder}/${name}`
}

/** Returns a folder with its parents, from the root down. */
export function breadcrumbs(path: string): { name: string; path: string }[] {
  const names = path.split('/').filter(Boolean)
  return [{ name: '/', path: '/' }, ...names.map((name, i) => ({ name, path: `/${names.slice(0, i + 1).join('/')}` }))]
}

/** Returns the last part of a pasted path, because the search for files takes only names. */
export function fileName(path: string): string {
  return path.trim().split(/[/\\]/).findLast(Boolean) ?? ''
}
