import './sync.css'

/** Sorts sesam-2 before sesam-10. */
export const byNumber = new Intl.Collator('en', { numeric: true }).compare

/** Merges the items with equal keys, and lists their servers. Fifty equal lines could not be read. */
export function mergeServers<T extends { server: string }>(items: T[], keyOf: (item: T) => unknown) {
  const merged = new Map<string, T & { servers: string[] }>()
  for (const item of items) {
    const key = JSON.stringify(keyOf(item))
    const first = merged.get(key)
    if (first) first.servers.push(item.server)
    else merged.set(key, { ...item, servers: [item.server] })
  }
  return [...merged.values()]
}

/** Names a few servers. Many are counted, and named on a click unless brief is set. */
export function ServerNames({ servers, brief }: { servers: string[]; brief?: boolean }) {
  const names = servers.toSorted(byNumber).join(', ')
  if (servers.length <= 3) return names
  if (brief) return <span title={names}>{servers.length} servers</span>
  return (
    <details className="server-names">
      <summary>{servers.length} servers</summary>
      {names}
    </details>
  )
}
