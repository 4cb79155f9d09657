import type { Task } from '../api/types'

/** The kinds of sources besides files and commands, by their fields. */
export const workloads = { postgres: 'PostgreSQL server', disk: 'disk', vm: 'virtual machine' }
export type Workload = keyof typeof workloads

export function workloadOf(source: Task['source']): Workload | undefined {
  return (Object.keys(workloads) as Workload[]).find((kind) => source[kind])
}

/** Describes the source of a task in one line. */
export function sourceText(source: Task['source']): string {
  const kind = workloadOf(source)
  if (kind) return `${workloads[kind]} ${source[kind]}${source.track_changes ? ', by its changed blocks' : ''}`
  if ((source.command ?? []).length > 0) return `output of ${source.command!.join(' ')}`

  const paths = (source.paths ?? []).map((path, i) => {
    const origin = source.as?.[i] ?? path
    return origin === path ? path : `${path} as ${origin}`
  })

  return paths.join(', ') || '–'
}
