import { api, unwrap } from '../../api/client'
import { allPages } from '../../api/list'
import { asProblem } from '../../api/problem'
import { problemText } from '../../components/alerts/protection'
import type { ClientRow } from './listing'

const allProtections = () => allPages((query) => unwrap(api.GET('/v1/protection', { params: { query } })))

/** Returns the columns of the list of clients for a spreadsheet. */
export async function csvRows(clients: ClientRow[]) {
  const all = await allProtections().catch((thrown) => (asProblem(thrown).status === 403 ? [] : Promise.reject(thrown)))
  const known = new Map(all.map((row) => [row.id, row]))

  return clients.map(({ id, name, labels, origin }) => {
    const row = known.get(id)
    return {
      name,
      origin,
      labels,
      protection: row?.status ?? 'unknown',
      last_backup: row?.backed_up_at,
      used: row?.used,
      copies: row?.copies,
      restore_drill: row?.drilled_at,
      problem: row && problemText(row),
    }
  })
}
