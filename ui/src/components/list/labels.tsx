import { useMemo } from 'react'
import { type Labelled, labelTexts } from '../../text/lines'
import { useClients, useTasks } from '../form/names'
import { freeListField, Search } from '../page/search'
import { useSearchState } from '../page/useSearchState'
import type { Column } from './column'
import { Filter } from './FilterBar'

export const labelColumn: Column<Labelled> = {
  id: 'labels',
  title: 'Labels',
  width: 'minmax(150px, 1.3fr)',
  cell: (row) => <Labels texts={labelTexts(row)} />,
}

const labelSearch = new Search({ label: freeListField() })

/** A click on a label filters the list. The keyboard has the filter bar for that. */
function Labels({ texts }: { texts: string[] }) {
  const [, setSearch] = useSearchState(labelSearch)
  if (texts.length === 0) return <span className="cell-muted">–</span>

  return (
    <span className="cell-labels" title={texts.join(', ')}>
      {texts.map((text) => (
        <button
          key={text}
          type="button"
          className="link-button"
          tabIndex={-1}
          onClick={(event) => {
            event.stopPropagation()
            setSearch({ label: [text] })
          }}
        >
          {text}
        </button>
      ))}
    </span>
  )
}

/** What gives a task, a backup or a repository its labels. */
interface Owners extends Partial<Labelled> {
  client?: string
  clients?: string[]
  task?: string
}

function OwnersLabels({ client = '', clients = [client], task, labels: own }: Owners) {
  const ofClients = useClients('cluster').data?.items.filter(({ name }) => clients.includes(name)) ?? []
  const ofTask = useTasks('cluster').data?.items.find(({ name }) => name === task)
  return labelColumn.cell({ labels: Object.assign({}, ...ofClients.map(({ labels }) => labels), ofTask?.labels, own) })
}

export const ownersLabelColumn: Column<Owners> = {
  ...labelColumn,
  cell: ({ client, clients, task, labels }) => (
    <OwnersLabels client={client} clients={clients} task={task} labels={labels} />
  ),
}

interface FilterProps {
  values: string[]
  onChange: (to: { label: string[] }) => void
}

function useLabelled(): Labelled[] {
  return [...(useClients('cluster').data?.items ?? []), ...(useTasks('cluster').data?.items ?? [])]
}

interface LabelSearch {
  q: string
  label: string[]
}

/** Returns the labels of clients and tasks that a search asks for. */
export function useLabelsOf(search: LabelSearch): string[] {
  return useLabelsAmong(useLabelled(), search)
}

/** Adds a search text that is a whole label to the chosen labels, so that team=data doesn't find team=database. */
export function useLabelsAmong(rows: Labelled[], { q, label }: LabelSearch): string[] {
  const isLabel = rows.some((row) => q.includes('=') && labelTexts(row).includes(q))
  return useMemo(() => {
    const name = `${q.split('=')[0]}=` // a further value for a name would select more rows
    return isLabel && !label.some((text) => text.startsWith(name)) ? [...label, q] : label
  }, [isLabel, label, q])
}

/** Filters by the labels of clients and tasks. */
export function LabelFilter(props: FilterProps) {
  return <LabelFilterOf rows={useLabelled()} {...props} />
}

/** Filters by the labels that some rows have. A row needs one of the chosen values for each name. */
export function LabelFilterOf({ rows, values, onChange }: FilterProps & { rows: Labelled[] }) {
  const choices = [...new Set(rows.flatMap(labelTexts))].sort().map((value) => ({ value, label: value }))
  if (choices.length + values.length === 0) return null

  return <Filter name="Label" values={values} choices={choices} onChange={(label) => onChange({ label })} />
}
