/** Returns the protection of the clients. A few of them need attention. */
export function protection(w, list) {
  const names = [...new Set(w.tasks.map((task) => task.client))]
  const wrong = {
    3: ['unprotected', 'No task backs it up.'],
    5: ['overdue', 'The newest good backup of it is from 2026-11-20 02:10 UTC. A newer one was due by 02:00 UTC.'],
    8: ['at_risk', 'Only 1 of 2 copies can be used.'],
  }
  const order = ['unprotected', 'overdue', 'at_risk', 'unscheduled', 'new', 'protected']
  const rows = names.map((client, i) => {
    const [status, reason] = wrong[i] ?? ['protected', '']
    const times = {
      backed_up_at: i === 3 ? null : new Date(Date.now() - i * 1e6).toISOString(),
      too_old_at: new Date(Date.now() + 8.64e7).toISOString(),
      drilled_at: null,
    }
    return {
      id: client,
      origin: 'cluster',
      client,
      status,
      reason,
      ...times,
      copies: i === 8 ? 1 : 2,
      copies_wanted: 2,
      tasks: i === 3 ? [] : [{ task: client, status, ...times }],
    }
  })
  const page = list(rows)
  page.items.sort((a, b) => order.indexOf(a.status) - order.indexOf(b.status))
  const by_status = Object.fromEntries(
    order.map((status) => [status, rows.filter((row) => row.status === status).length]),
  )
  return { ...page, clients: rows.length, by_status }
}
