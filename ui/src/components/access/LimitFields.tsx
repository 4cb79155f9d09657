import { Checkbox, MultiSelect, Textarea } from '@mantine/core'
import type { Group } from '../../api/types'
import { labelLines, labelsOf, labelTexts } from '../../text/lines'
import { useClientNames } from '../form/names'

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

/** The fields that limit rights to some clients. */
export function LimitFields({ values, set }: { values: Draft; set: (change: Partial<Draft>) => void }) {
  return (
    <>
      <Checkbox
        size="xs"
        label="Only for some clients"
        checked={!values.all_clients}
        onChange={(event) => set({ all_clients: !event.currentTarget.checked })}
      />
      {!values.all_clients && <Clients values={values} set={set} />}
      <Checkbox
        size="xs"
        label="Restore files, but don’t download them"
        checked={!values.download}
        onChange={(event) => set({ download: !event.currentTarget.checked })}
      />
    </>
  )
}

function Clients({ values, set }: Parameters<typeof LimitFields>[0]) {
  return (
    <div className="form-row">
      <MultiSelect
        label="These clients"
        data={[...new Set([...values.clients, ...useClientNames('all').map(({ value }) => value)])]}
        value={values.clients}
        onChange={(clients) => set({ clients })}
        searchable
      />
      <Textarea
        label="And clients with all these labels"
        placeholder="team=shop"
        autosize
        value={values.client_labels}
        onChange={(event) => set({ client_labels: event.currentTarget.value })}
      />
    </div>
  )
}
