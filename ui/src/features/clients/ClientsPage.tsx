import { useNavigate } from '@tanstack/react-router'
import { useMemo, useState } from 'react'
import { useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { useDisabledReason, useRight } from '../../api/session'
import { limitName } from '../../components/access/LimitFields'
import { useProtection } from '../../components/alerts/protection'
import { useRepositoryNames } from '../../components/form/names'
import { IconPlus } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { LabelFilter, useLabelsOf } from '../../components/list/labels'
import { useSelection } from '../../components/list/useSelection'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { newObject } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { OriginFilter, SimulationNote } from '../../components/sesam/OriginView'
import { isRemote, refOf } from '../../components/sesam/origin'
import { lookOf, protectionStates } from '../../components/status/states'
import { AddMachine } from './AddMachine'
import { ClientFormDrawer } from './ClientForm'
import { ClientCard, columnsFor } from './columns'
import { csvRows } from './csv'
import { useOpenClient, useProtectionUpdates } from './hooks'
import { LabelClients } from './LabelClients'
import { type ClientRow, listingFor } from './listing'
import { RemoveClients } from './RemoveClients'
import { clientSearch, statuses } from './search'
import './clients.css'

/** The list by protection has no repositories to filter by. */
const withoutProtection = { status: [], sort: 'name' }

/** Lists the clients with their protection. */
export function ClientsPage() {
  const [search, setSearch] = useSearchState(clientSearch)
  const { q, status, repository, origin, sort } = search
  const label = useLabelsOf(search)
  const params = useMemo(
    () => ({ q: q || undefined, status, repository, label, origin, sort }),
    [q, status, repository, label, origin, sort],
  )
  const list = useList(listingFor(params, useRight('backups:read')), params)
  const columns = useMemo(() => columnsFor(list.rows), [list.rows])
  const counts = useProtection(origin).data?.by_status
  useProtectionUpdates()
  const selection = useSelection('clients', list)
  const [clientsToRemove, setClientsToRemove] = useState<ClientRow[]>([])
  const [clientsToLabel, setClientsToLabel] = useState<ClientRow[]>([])
  const chosen = selection.rows
  const navigate = useNavigate()
  const cannotAddGroup = useDisabledReason('groups:write')
  const cannotWrite = useDisabledReason('data:write')
  const cannotAddMachine = useDisabledReason('tokens:write')
  const liveText = useLiveText()
  const filtered = q !== '' || status.length + repository.length + label.length + origin.length > 0
  const clear = () => setSearch({ q: '', status: [], repository: [], label: [], origin: [] })
  const openCreateForm = () => setSearch({ edit: newObject }, { push: true })
  const openClient = useOpenClient()
  const closeForm = (saved?: string) =>
    saved ? openClient(saved) : setSearch({ edit: '', machine: '' }, { push: true })
  const openAddMachine = () => setSearch({ machine: newObject }, { push: true })

  return (
    <Page
      title="Clients"
      note={`Add a machine that backs itself up, or create a client for a share that the grid reads · ${liveText}`}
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
      <SimulationNote />
      <div className="card card-fills">
        <FilterBar
          hint="Name, address, label or ID"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="Protection"
            values={status}
            choices={statuses.map((value) => ({
              value,
              label: lookOf(protectionStates, value).word,
              count: counts?.[value],
            }))}
            onChange={(values) => setSearch({ status: statuses.filter((s) => values.includes(s)), repository: [] })}
          />
          <Filter
            name="Repository"
            values={repository}
            choices={useRepositoryNames()}
            onChange={(values) => setSearch({ repository: values, ...withoutProtection })}
          />
          <LabelFilter values={search.label} onChange={setSearch} />
          <OriginFilter values={origin} onChange={setSearch} />
        </FilterBar>
        <DataGrid
          csvRows={csvRows}
          noun="client"
          list={list}
          columns={columns}
          card={(client) => <ClientCard client={client} />}
          nameOf={(client) => client.name}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selection={selection}
          isReadOnly={isRemote}
          onOpen={(client) => openClient(refOf(client))}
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
        <BulkBar selection={selection}>
          <BulkAction onClick={() => setClientsToLabel(chosen)} disabledReason={cannotWrite}>
            Label…
          </BulkAction>
          <BulkAction
            onClick={() => void navigate({ to: '/groups', search: { edit: newObject, desk: chosen.map(limitName) } })}
            disabledReason={cannotAddGroup}
          >
            Create a help desk…
          </BulkAction>
          <BulkAction danger onClick={() => setClientsToRemove(chosen)} disabledReason={cannotWrite}>
            Remove
          </BulkAction>
        </BulkBar>
      </div>
      <ClientFormDrawer client={search.edit} onClose={closeForm} />
      <AddMachine machine={search.machine} onClose={closeForm} />
      <LabelClients clients={clientsToLabel} onClose={() => setClientsToLabel([])} onDone={selection.select} />
      <RemoveClients clients={clientsToRemove} onClose={() => setClientsToRemove([])} onDone={selection.select} />
    </Page>
  )
}
