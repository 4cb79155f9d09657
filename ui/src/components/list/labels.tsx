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

/** Filters by the labels of clients and tasks. A row must have all that are chosen. */
export function LabelFilter({ values, onChange }: { values: string[]; onChange: (to: { label: string[] }) => void }) {
  const rows = [...(useClients('all').data?.items ?? []), ...(useTasks().data?.items ?? [])]
  const choices = [...new Set(rows.flatMap(labelTexts))].sort().map((value) => ({ value, label: value }))
  if (choices.length + values.length === 0) return null

  return <Filter name="Label" values={values} choices={choices} onChange={(label) => onChange({ label })} />
}
