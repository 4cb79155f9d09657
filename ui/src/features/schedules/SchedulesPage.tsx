import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, thenByName, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { useDisabledReason } from '../../api/session'
import type { Schedule } from '../../api/types'
import { RemoveDialog } from '../../components/dialog/RemoveDialog'
import { IconPlus } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { useSelection } from '../../components/list/useSelection'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { newObject } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { OriginFilter } from '../../components/sesam/OriginView'
import { isRemote, refOf } from '../../components/sesam/origin'
import { changeSchedules } from './change'
import { ScheduleCard, scheduleColumns } from './columns'
import { ScheduleDrawer } from './ScheduleDrawer'
import { ScheduleFormDrawer } from './ScheduleForm'
import { enabledValues, scheduleSearch } from './search'
import './schedules.css'

interface Params {
  q?: string
  enabled?: string[]
  origin?: string[]
  sort: string
}

const listing: Listing<Schedule, Params> = {
  noun: 'schedules',
  fetch: (query) => unwrap(api.GET('/v1/schedules', { params: { query } })),
  matches: (schedule, p) =>
    matchesFilter(p.enabled, String(schedule.enabled)) &&
    matchesFilter(p.origin, schedule.origin) &&
    hasText(p.q, schedule.name, schedule.id, schedule.cron, schedule.zone),
  mayMoveRow: (a, b) => a.name !== b.name || a.enabled !== b.enabled || a.cron !== b.cron || a.zone !== b.zone,
}

/** Lists the schedules. */
export function SchedulesPage() {
  const [search, setSearch] = useSearchState(scheduleSearch)
  const { q, enabled, origin, sort } = search
  const params = useMemo(
    () => ({ q: q || undefined, enabled, origin, sort: thenByName(sort) }),
    [q, enabled, origin, sort],
  )
  const list = useList(listing, params)
  const selection = useSelection('schedules', list)
  const [removing, setRemoving] = useState<Schedule[]>([])
  const cannotWrite = useDisabledReason('data:write')
  const liveText = useLiveText()
  const filtered = q !== '' || enabled.length + origin.length > 0
  const clear = () => setSearch({ q: '', enabled: [], origin: [] })
  const openCreateForm = () => setSearch({ edit: newObject, schedule: '' }, { push: true })

  return (
    <Page
      title="Schedules"
      note={`When tasks run automatically · ${liveText}`}
      actions={
        <Action
          variant="filled"
          leftSection={<IconPlus size={16} />}
          onClick={openCreateForm}
          disabledReason={cannotWrite}
        >
          Create schedule
        </Action>
      }
      fullHeight
    >
      <div className="card card-fills">
        <FilterBar
          hint="Name, time or zone"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <Filter
            name="State"
            values={enabled}
            choices={enabledValues.map((value) => ({ value, label: value === 'true' ? 'Enabled' : 'Disabled' }))}
            onChange={(values) => setSearch({ enabled: enabledValues.filter((s) => values.includes(s)) })}
          />
          <OriginFilter values={origin} onChange={setSearch} />
        </FilterBar>
        <DataGrid
          noun="schedule"
          list={list}
          columns={scheduleColumns}
          card={(schedule) => <ScheduleCard schedule={schedule} />}
          nameOf={(schedule) => schedule.name}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          selection={selection}
          isReadOnly={isRemote}
          onOpen={(schedule) => setSearch({ schedule: refOf(schedule) }, { push: true })}
          openedId={
            list.rows.find((schedule) => refOf(schedule) === search.schedule || schedule.id === search.schedule)?.id
          }
          filtered={filtered}
          onClear={clear}
          empty={
            <Empty
              title="No schedules yet"
              action="Create schedule"
              onAction={openCreateForm}
              disabledReason={cannotWrite}
            >
              A schedule defines when its tasks run automatically.
            </Empty>
          }
        />
        <BulkBar selection={selection}>
          <BulkAction
            send={() => changeSchedules(selection.rows, { enabled: true }, 'enabled').then(selection.select)}
            disabledReason={cannotWrite}
          >
            Enable
          </BulkAction>
          <BulkAction
            send={() => changeSchedules(selection.rows, { enabled: false }, 'disabled').then(selection.select)}
            disabledReason={cannotWrite}
          >
            Disable
          </BulkAction>
          <BulkAction danger onClick={() => setRemoving(selection.rows)} disabledReason={cannotWrite}>
            Remove
          </BulkAction>
        </BulkBar>
      </div>
      <ScheduleDrawer
        schedule={search.edit === '' ? search.schedule : ''}
        onClose={() => setSearch({ schedule: '' }, { push: true })}
        onEdit={(schedule) => setSearch({ edit: schedule.name }, { push: true })}
        onRemove={(schedule) => {
          setRemoving([schedule])
          setSearch({ schedule: '' }) // the drawer must not request a removed schedule
        }}
      />
      <ScheduleFormDrawer
        schedule={search.edit}
        onClose={(name) => setSearch({ edit: '', schedule: name ?? search.schedule }, { push: true })}
      />
      <RemoveDialog
        singularNoun="schedule"
        objects={removing}
        remove={(schedule) => unwrap(api.DELETE('/v1/schedules/{schedule}', { params: { path: { schedule } } }))}
        onClose={() => setRemoving([])}
        onDone={selection.select}
      >
        <p>You can only remove a schedule that no task uses. To stop its tasks temporarily, pause it instead.</p>
      </RemoveDialog>
    </Page>
  )
}
