import type { Task } from '../api/types'

/** Describes the source of a task in one line. */
export function sourceText(source: Task['source']): string {
  if ((source.command ?? []).length > 0) return `output of ${source.command!.join(' ')}`

  const paths = (source.paths ?? []).map((path, i) => {
    const origin = source.as?.[i] ?? path
    return origin === path ? path : `${path} as ${origin}`
  })

  return paths.join(', ') || '–'
}
