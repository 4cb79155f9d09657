import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, thenByName, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { useDisabledReason } from '../../api/session'
import type { Client } from '../../api/types'
import { RemoveDialog } from '../../components/dialog/RemoveDialog'
import { useRepositoryNames } from '../../components/form/names'
import { IconPlus } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { newObject } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { OriginFilter } from '../../components/sesam/OriginView'
import { isRemote, refOf } from '../../components/sesam/origin'
import { AddMachine } from './AddMachine'
import { ClientDrawer } from './ClientDrawer'
import { ClientFormDrawer } from './ClientForm'
import { ClientCard, clientColumns } from './columns'
import { clientSearch } from './search'
import './clients.css'

interface Params {
  q?: string
  repository?: string[]
  origin?: string[]
  sort: string
}

const listing: Listing<Client, Params> = {
  noun: 'clients',
  fetch: (query) => unwrap(api.GET('/v1/clients', { params: { query } })),
  matches: (client, p) =>
    matchesFilter(p.repository, client.repository) &&
    matchesFilter(p.origin, client.origin) &&
    hasText(p.q, client.name, client.id, client.address),
  mayMoveRow: (a, b) => a.name !== b.name || a.address !== b.address,
}

const noSelection: ReadonlySet<string> = new Set()

/** Lists the clients with their copies and assigned nodes. */
export function ClientsPage() {
  const [search, setSearch] = useSearchState(clientSearch)
  const { q, repository, origin, sort } = search
  const params = useMemo(
    () => ({ q: q || undefined, repository, origin, sort: thenByName(sort) }),
    [q, repository, origin, sort],
  )
  const list = useList(listing, params)
  const [selected, setSelected] = useState(noSelection)
  const [clientsToRemove, setClientsToRemove] = useState<Client[]>([])
  const cannotWrite = useDisabledReason('data:write')
  const cannotAddMachine = useDisabledReason('tokens:write')
  const liveText = useLiveText()
  const filtered = q !== '' || repository.length + origin.length > 0
  const clear = () => setSearch({ q: '', repository: [], origin: [] })
  const openCreateForm = () => setSearch({ edit: newObject, client: '' }, { push: true })
  const openAddMachine = () => setSearch({ machine: newObject, client: '' }, { push: true })

  return (
    <Page
      title="Clients"
      note={`Protected machines and data sources · ${liveText}`}
      actions={
        <>
          <Action onClick={openCreateForm} disabledReason={cannotWrite}>
            Create client
          </Action>
          <Action
            variant="filled"
            leftSection={<IconPlus size={16} />}
            onClick={openAddMachine}
            disabledReason={cannotAddMachine}
          >
            Add machine
          </Action>
        </>
      }
      fullHeight
    >
      <div className="card card-fills">
        <FilterBar
          hint="Name, address or ID"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="Repository"
            values={repository}
            choices={useRepositoryNames()}
            onChange={(values) => setSearch({ repository: values })}
          />
          <OriginFilter values={origin} onChange={setSearch} />
        </FilterBar>
        <DataGrid
          noun="client"
          list={list}
          columns={clientColumns}
          card={(client) => <ClientCard client={client} />}
          nameOf={(client) => client.name}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selected={selected}
          onSelect={setSelected}
          isReadOnly={isRemote}
          onOpen={(client) => setSearch({ client: refOf(client) }, { push: true })}
          openedId={list.rows.find((client) => refOf(client) === search.client || client.id === search.client)?.id}
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty
              title="No clients yet"
              action="Add machine"
              onAction={openAddMachine}
              disabledReason={cannotAddMachine}
            >
              A client is a machine or data source that you want to back up.
            </Empty>
          }
        />
        <BulkBar selected={selected.size} onClear={() => setSelected(noSelection)}>
          <BulkAction
            danger
            onClick={() => setClientsToRemove(list.rows.filter((client) => selected.has(client.id)))}
            disabledReason={cannotWrite}
          >
            Remove
          </BulkAction>
        </BulkBar>
      </div>
      <ClientDrawer
        client={search.edit + search.machine === '' ? search.client : ''}
        onClose={() => setSearch({ client: '' }, { push: true })}
        onEdit={(client) => setSearch({ edit: client.name }, { push: true })}
        onInstallAgent={(client) => setSearch({ machine: client.name }, { push: true })}
        onRemove={(client) => {
          setClientsToRemove([client])
          setSearch({ client: '' }) // the drawer must not request a removed client
        }}
      />
      <ClientFormDrawer
        client={search.edit}
        onClose={(name) => setSearch({ edit: '', client: name ?? search.client }, { push: true })}
      />
      <AddMachine
        machine={search.machine}
        onClose={(name) => setSearch({ machine: '', client: name ?? search.client }, { push: true })}
      />
      <RemoveDialog
        noun="clients"
        singularNoun="client"
        objects={clientsToRemove}
        remove={(client) => unwrap(api.DELETE('/v1/clients/{client}', { params: { path: { client } } }))}
        onClose={() => setClientsToRemove([])}
        onDone={(failed) => setSelected(new Set(failed))}
      >
        <p>You can only remove a client that has no tasks and no backups.</p>
      </RemoveDialog>
    </Page>
  )
}
