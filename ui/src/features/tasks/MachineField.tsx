import { Select } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useBackupManagers } from '../../components/form/names'
import { clusterOrigin, qualifiedName } from '../../components/sesam/origin'
import { useManagedServers } from '../../components/sesam/servers'
import type { SectionProps } from './draft'

/** Returns the names of the first clients that match a text. */
function useMatchingClients(text: string, origin: string[]) {
  const query = { q: text || undefined, sort: 'name', limit: 50, origin }
  return useQuery({
    queryKey: keys.top('clients', query),
    queryFn: () => unwrap(api.GET('/v1/clients', { params: { query } })),
    placeholderData: keepPreviousData,
    staleTime: 30_000,
    enabled: origin.length > 0,
  })
}

/** Selects the client of a task. Backup managers and typed names can become new clients. */
export function MachineField({ draft, set, errors, task }: SectionProps) {
  const [typed, setTyped] = useState(draft.client)
  const text = typed.trim()
  const [debouncedText] = useDebouncedValue(text === draft.client ? '' : text, 200)
  const clients = useMatchingClients(debouncedText, [clusterOrigin])
  const servers = useManagedServers().map(({ name }) => name)
  const onServers = useMatchingClients(debouncedText.replace(/.*\//, ''), servers).data?.items ?? []
  const managers = (useBackupManagers().data?.items ?? []).map(({ name }) => name)
  const found = [...(clients.data?.items ?? []), ...onServers.filter((c) => !c.retired && !c.lost)].map(qualifiedName)
  const known = [...new Set([...found, ...(draft.client && !draft.new_client ? [draft.client] : [])])]
  const newClientNames = [
    ...new Set([
      ...managers,
      ...(draft.new_client ? [draft.client] : []),
      ...(debouncedText === text && !clients.isPlaceholderData ? [text] : []),
    ]),
  ].filter((name) => name !== '' && !known.includes(name))
  const groups = [
    { group: 'Clients', items: known },
    { group: 'New client', items: newClientNames },
  ]
  const choose = (value: string | null) => {
    const client = value ?? ''
    // A client that is a backup manager must run its own task, since other managers have different files.
    const nodes = managers.includes(client) ? [client] : managers.includes(draft.client) ? [] : draft.nodes
    set({ client, new_client: newClientNames.includes(client), nodes })
  }
  return (
    <Select
      label="Client"
      description={
        task ? 'The client of a task can’t be changed.' : 'The machine to protect. Type a name to add a new one.'
      }
      placeholder="Choose a client"
      data={groups.filter(({ items }) => items.length > 0)}
      value={draft.client || null}
      onChange={choose}
      searchValue={typed}
      onSearchChange={setTyped}
      renderOption={({ option }) => (
        <span>
          {option.value}
          {managers.includes(option.value) && newClientNames.includes(option.value) && (
            <span className="cell-muted"> (files of this backup manager)</span>
          )}
        </span>
      )}
      error={errors.client}
      disabled={task !== undefined}
      searchable
      data-autofocus={draft.client === '' || undefined} // the focus opens the list, which hides the notes below
    />
  )
}
