import { type Labelled, labelTexts } from '../../text/lines'
import { useClients, useTasks } from '../form/names'
import type { Column } from './DataGrid'
import { Filter } from './FilterBar'

export const labelColumn: Column<Labelled> = {
  id: 'labels',
  title: 'Labels',
  width: 'minmax(90px, 0.9fr)',
  cell: (row) => <span className="cell-muted">{labelTexts(row).join(', ') || '–'}</span>,
}

/** What gives a backup or a repository its labels. */
interface Owners {
  client?: string
  clients?: string[]
  task?: string
}

function OwnersLabels({ client = '', clients = [client], task }: Owners) {
  const ofClients = useClients('all').data?.items.filter(({ name }) => clients.includes(name)) ?? []
  const ofTask = useTasks().data?.items.find(({ name }) => name === task)
  return labelColumn.cell({ labels: Object.assign({}, ...ofClients.map(({ labels }) => labels), ofTask?.labels) })
}

export const ownersLabelColumn: Column<Owners> = {
  ...labelColumn,
  cell: ({ client, clients, task }) => <OwnersLabels client={client} clients={clients} task={task} />,
}

interface FilterProps {
  values: string[]
  onChange: (to: { label: string[] }) => void
}

/** Filters by the labels of clients and tasks. */
export function LabelFilter(props: FilterProps) {
  return (
    <LabelFilterOf rows={[...(useClients('all').data?.items ?? []), ...(useTasks().data?.items ?? [])]} {...props} />
  )
}

/** Filters by the labels that some rows have. A row must have all that are chosen. */
export function LabelFilterOf({ rows, values, onChange }: FilterProps & { rows: Labelled[] }) {
  const choices = [...new Set(rows.flatMap(labelTexts))].sort().map((value) => ({ value, label: value }))
  if (choices.length + values.length === 0) return null

  return <Filter name="Label" values={values} choices={choices} onChange={(label) => onChange({ label })} />
}
