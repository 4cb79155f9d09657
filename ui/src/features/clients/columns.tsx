import type { ReactNode } from 'react'
import type { ClientProtection } from '../../api/types'
import { LastBackup, NextStep, problemText } from '../../components/alerts/protection'
import { IconClients } from '../../components/icons'
import type { Column } from '../../components/list/column'
import { labelColumn } from '../../components/list/labels'
import { Ago } from '../../components/page/Ago'
import { NameCell, OriginMark } from '../../components/sesam/OriginView'
import { isRemote } from '../../components/sesam/origin'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates } from '../../components/status/states'
import { bytes } from '../../text/format'
import { useProtections } from './hooks'
import type { ClientRow } from './listing'

type Show = (protection: ClientProtection) => ReactNode

/** Shows a part of a client's protection. */
function Protection({ client, show }: { client: ClientRow; show: Show }) {
  const known = useProtections(!client.protection)
  const protection = client.protection ?? known.get(client.id)
  return protection ? show(protection) : <span className="cell-muted">–</span>
}

const part = (show: Show) => (client: ClientRow) => <Protection client={client} show={show} />
const status = part((row) => <StateBadge look={lookOf(protectionStates, row.status)} />)

/** The columns of the list of clients. */
const clientColumns: Column<ClientRow>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(150px, 1.4fr)',
    sort: 'name',
    cell: (client) => <NameCell icon={IconClients} row={client} />,
  },
  { id: 'status', title: 'Protection', width: '126px', sort: 'status', cell: status },
  {
    id: 'backup',
    title: 'Last backup',
    essential: true,
    width: '104px',
    sort: 'newest_backup_at',
    cell: part((row) => <LastBackup row={row} />),
  },
  {
    id: 'used',
    title: 'Used',
    width: '76px',
    sort: 'used',
    cell: part((row) => !isRemote(row) && bytes(row.used ?? 0)),
  },
  labelColumn,
  {
    id: 'copies',
    title: 'Copies',
    width: '56px',
    cell: part(({ copies, copies_wanted: wanted }) => (
      <span className={copies < wanted ? 'cell-warn' : 'cell-number'}>{`${copies} of ${wanted}`}</span>
    )),
  },
  { id: 'drill', title: 'Restore drill', width: '92px', cell: part((row) => <Ago at={row.drilled_at} />) },
  {
    id: 'reason',
    title: 'Problem',
    essential: true,
    width: 'minmax(100px, 3fr)',
    cell: part((row) => <span title={problemText(row)}>{problemText(row)}</span>),
  },
  { id: 'remedy', title: 'Next step', essential: true, width: '116px', cell: part((row) => <NextStep row={row} />) },
]

/** Returns the columns for some clients. It leaves out the columns that SEP sesam servers can't fill. */
export function columnsFor(rows: ClientRow[]): Column<ClientRow>[] {
  if (!rows.some(isRemote)) return clientColumns

  const dropped = ['copies', 'drill']
  if (rows.every(isRemote)) dropped.push('used')
  if (rows.every(({ labels }) => Object.keys(labels).length === 0)) dropped.push(labelColumn.id)
  return clientColumns.filter(({ id }) => !dropped.includes(id))
}

/** Card layout for narrow screens. */
export function ClientCard({ client }: { client: ClientRow }) {
  return (
    <>
      <span className="card-name">
        {client.name} <OriginMark row={client} />
      </span>
      <span>{status(client)}</span>
      <span className="card-note">
        <Protection client={client} show={(row) => problemText(row) || 'Last backup'} />
      </span>
      <span className="card-side">
        <Protection
          client={client}
          show={(row) => <NextStep row={row} otherwise={row.newest_backup_at && <Ago at={row.newest_backup_at} />} />}
        />
      </span>
    </>
  )
}
