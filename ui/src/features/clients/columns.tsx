import type { Assignment, Client } from '../../api/types'
import { IconClients } from '../../components/icons'
import type { Column } from '../../components/list/DataGrid'
import { Ago } from '../../components/page/Ago'
import { OriginMark } from '../../components/sesam/OriginView'
import { isRemote } from '../../components/sesam/origin'
import { copiesText, useAssignments } from './hooks'

const emptyCell = <span className="cell-muted">–</span>

/** Number of complete copies of a client's data, highlighted if there are too few. */
export function Copies({ assignment }: { assignment: Assignment | undefined }) {
  const { text, short } = copiesText(assignment)
  return <span className={short ? 'cell-warn' : assignment ? undefined : 'cell-muted'}>{text}</span>
}

function AssignedCell({ client, part }: { client: Client; part: 'managers' | 'storages' }) {
  const names = useAssignments().get(client.name)?.[part] ?? []
  if (isRemote(client)) return <>{client.origin}</> // the server runs the backups and stores them
  return names.length > 0 ? <>{names.join(', ')}</> : emptyCell
}

function CopiesCell({ client }: { client: Client }) {
  const assignment = useAssignments().get(client.name)
  return isRemote(client) ? emptyCell : <Copies assignment={assignment} />
}

/** The columns of the list of clients. */
export const clientColumns: Column<Client>[] = [
  {
    id: 'name',
    title: 'Name',
    width: 'minmax(150px, 1.3fr)',
    sort: 'name',
    cell: (client) => (
      <span className="cell-name">
        <IconClients size={16} stroke={1.6} aria-hidden="true" />
        <span>{client.name}</span>
        <OriginMark row={client} />
      </span>
    ),
  },
  { id: 'copies', title: 'Copies', width: '130px', cell: (client) => <CopiesCell client={client} /> },
  {
    id: 'managers',
    title: 'Backed up by',
    width: 'minmax(120px, 1.2fr)',
    cell: (client) => <AssignedCell client={client} part="managers" />,
  },
  {
    id: 'storages',
    title: 'Stored on',
    width: 'minmax(120px, 1.2fr)',
    cell: (client) => <AssignedCell client={client} part="storages" />,
  },
  {
    id: 'repository',
    title: 'Repository',
    width: 'minmax(110px, 1fr)',
    cell: (client) => client.repository || emptyCell,
  },
  {
    id: 'address',
    title: 'Address',
    width: 'minmax(110px, 1fr)',
    sort: 'address',
    cell: (client) => <span className="cell-mono">{client.address || '–'}</span>,
  },
  {
    id: 'created',
    title: 'Created',
    width: '92px',
    sort: 'created_at',
    cell: (client) =>
      isRemote(client) ? (
        emptyCell
      ) : (
        <span className="cell-muted cell-number">
          <Ago at={client.created_at} />
        </span>
      ),
  },
]

/** Card layout for narrow screens. */
export function ClientCard({ client }: { client: Client }) {
  return (
    <>
      <span className="card-name">{client.name}</span>
      <span className="card-side">{!isRemote(client) && <Ago at={client.created_at} />}</span>
      <span className="card-note">
        {isRemote(client) ? <OriginMark row={client} /> : <AssignedCell client={client} part="storages" />}
      </span>
      <span className="card-side">
        <CopiesCell client={client} />
      </span>
    </>
  )
}
