import { Checkbox, MultiSelect } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { Group } from '../../api/types'
import { labelLines, labelsOf, labelTexts } from '../../text/lines'
import { CheckedLines } from '../form/CheckedInput'
import { labelPairs } from '../form/checks'
import { allClients } from '../form/names'
import { clusterOrigin, isRemote } from '../sesam/origin'

type Limit = Pick<Group, 'all_clients' | 'clients' | 'client_labels' | 'download'>

/** Converts the limit of a group or a token to form fields. */
export function limitDraft(limit?: Limit) {
  const { all_clients = true, clients = [], client_labels, download = true } = limit ?? {}
  return { all_clients, clients, client_labels: labelLines(client_labels), download }
}

type Draft = ReturnType<typeof limitDraft>

export function limitInput({ all_clients, clients, client_labels, download }: Draft): Limit {
  return {
    all_clients,
    clients: all_clients ? [] : clients,
    client_labels: all_clients ? {} : labelsOf(client_labels),
    download,
  }
}

/** Describes a limit in a few words. */
export function limitSummary({ all_clients, clients, client_labels, download }: Limit): string {
  const chosen = [...(clients ?? []), ...labelTexts({ labels: client_labels })].join(', ') || 'None'
  return (all_clients === false ? chosen : 'All') + (download === false ? '; no downloads' : '')
}

/** Returns a client's name with its origin. Without it, a limit includes the servers' clients of the same name. */
export function limitName(client: { id: string; name: string; origin: string }): string {
  return `${isRemote(client) ? client.origin : clusterOrigin}/${client.name}`
}

interface Props {
  values: Draft
  set: (change: Partial<Draft>) => void
  errors?: Record<string, string>
}

/** The fields that limit rights to some clients. */
export function LimitFields({ values, set, errors }: Props) {
  return (
    <>
      <Checkbox
        size="xs"
        label="Only for some clients"
        checked={!values.all_clients}
        onChange={(event) => set({ all_clients: !event.currentTarget.checked })}
      />
      {!values.all_clients && <Clients values={values} set={set} errors={errors} />}
      <Checkbox
        size="xs"
        label="Restore files, but don’t download them"
        checked={!values.download}
        onChange={(event) => set({ download: !event.currentTarget.checked })}
      />
    </>
  )
}

function Clients({ values, set, errors }: Props) {
  const known = useQuery(allClients).data ?? []
  const hasServers = known.some(isRemote)
  const offered = known.filter(({ name }) => !values.clients.includes(name)).map(limitName)
  const labelOf = (name: string) => (hasServers ? name : name.replace(`${clusterOrigin}/`, ''))

  return (
    <div className="form-row">
      <MultiSelect
        label="These clients"
        data={[...new Set([...values.clients, ...offered])].map((value) => ({ value, label: labelOf(value) }))}
        limit={200}
        error={errors?.clients}
        value={values.clients}
        onChange={(clients) => set({ clients })}
        searchable
      />
      <CheckedLines
        label="And clients with all these labels"
        error={errors?.client_labels}
        placeholder="team=shop"
        autosize
        value={values.client_labels}
        check={labelPairs}
        onChange={(text) => set({ client_labels: text })}
      />
    </div>
  )
}
