import { useMemo } from 'react'
import { hasText, matchesFilter } from '../../api/list'
import { asProblem } from '../../api/problem'
import { useAlerts } from '../../api/session'
import type { Alert } from '../../api/types'
import { alertKind } from '../../components/alerts/alerts'
import { Remedy } from '../../components/alerts/Remedy'
import { IconSilenced } from '../../components/icons'
import type { Column } from '../../components/list/column'
import { DataGrid } from '../../components/list/DataGrid'
import { Filter, FilterBar } from '../../components/list/FilterBar'
import { fixedList } from '../../components/list/fixedList'
import { Ago } from '../../components/page/Ago'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { StateBadge } from '../../components/status/StateBadge'
import { alertStates, lookOf } from '../../components/status/states'
import { capitalise, count, plural } from '../../text/format'
import { AlertDrawer } from './AlertDrawer'
import { IdleSilences } from './Silences'
import { alertSearch, severities } from './search'
import './alerts.css'

function Severity({ alert }: { alert: Alert }) {
  return <StateBadge look={lookOf(alertStates, alert.severity)} />
}

function Silenced() {
  return (
    <b className="alert-silenced">
      <IconSilenced size={14} aria-hidden="true" /> Silenced
    </b>
  )
}

function AlertRemedy({ alert }: { alert: Alert }) {
  return alert.action && <Remedy action={alert.action} about={alert.object.name || 'the cluster'} size="compact-sm" />
}

const columns: Column<Alert>[] = [
  { id: 'severity', title: 'Severity', width: '104px', cell: (alert) => <Severity alert={alert} /> },
  {
    id: 'harm',
    title: 'Problem',
    width: 'minmax(260px, 8fr)',
    cell: (alert) => (
      <span title={alert.text} className={alert.caused_by ? 'alert-problem alert-consequence' : 'alert-problem'}>
        <span className={alert.silence ? 'cell-muted' : undefined}>
          {alert.silence && <Silenced />} {alert.harm}
        </span>
        {alert.cause && <small className="cell-muted">{alert.cause}</small>}
      </span>
    ),
  },
  {
    id: 'object',
    title: 'Object',
    width: 'minmax(130px, 1.4fr)',
    cell: (alert) => alert.object.name || capitalise(alert.object.kind),
  },
  {
    id: 'since',
    title: 'Since',
    width: '92px',
    cell: (alert) => (
      <span className="cell-muted cell-number">
        <Ago at={alert.since} />
      </span>
    ),
  },
  {
    id: 'remedy',
    title: 'Next step',
    essential: true,
    width: 'minmax(180px, 2.6fr)',
    cell: (alert) =>
      alert.caused_by ? (
        <span className="cell-muted">Solve its cause.</span>
      ) : alert.action ? (
        <AlertRemedy alert={alert} />
      ) : (
        <span className="cell-muted" title={alert.next_step}>
          {alert.next_step}
        </span>
      ),
  },
]

function Card({ alert }: { alert: Alert }) {
  return (
    <>
      <span className={alert.caused_by ? 'card-name alert-consequence' : 'card-name'}>{alert.harm}</span>
      <span>
        <Severity alert={alert} />
      </span>
      <span className="card-note">{alert.silence ? <Silenced /> : alert.cause || alert.next_step}</span>
      <span className="card-side">{alert.action ? <AlertRemedy alert={alert} /> : <Ago at={alert.since} />}</span>
    </>
  )
}

/** Counts the alerts as their badge does, and names the other rows beside them. */
function summary(alerts: Alert[]): string {
  if (alerts.length === 0) return 'No alerts'

  const heard = alerts.filter((alert) => !alert.silence)
  const problems = heard.filter((alert) => alert.severity !== 'notice')
  const caused = problems.filter((alert) => alert.caused_by).length
  const notices = heard.length - problems.length
  const silenced = alerts.length - heard.length

  const parts = [
    plural(problems.length - caused, 'alert') + (caused > 0 ? ` with ${plural(caused, 'consequence')}` : ''),
    notices > 0 && plural(notices, 'notice'),
    silenced > 0 && `${count(silenced)} silenced`,
  ]
  return `${parts.filter(Boolean).join(', ')}, the most harmful first`
}

/** Lets a consequence stand alone if a filter hides its cause. */
function detachFromHidden(alerts: Alert[]): Alert[] {
  const shown = new Set(alerts.map((alert) => alert.id))
  return alerts.map((a) => (a.caused_by && !shown.has(a.caused_by) ? { ...a, caused_by: undefined } : a))
}

const emptyFilters = { q: '', severity: [], kind: [] }

/** Lists the current alerts, the most harmful first. */
export function AlertsPage() {
  const [search, setSearch] = useSearchState(alertSearch)
  const { q, severity, kind } = search
  const alerts = useAlerts()
  const all = alerts.data?.items
  const rows = useMemo(
    () =>
      all &&
      detachFromHidden(
        all.filter(
          (a) =>
            matchesFilter(severity, a.severity) &&
            matchesFilter(kind, a.kind) &&
            hasText(q, a.text, a.object.name, a.kind),
        ),
      ),
    [all, q, severity, kind],
  )
  const list = fixedList({
    rows,
    problem: alerts.error ? asProblem(alerts.error) : undefined,
    refresh: () => void alerts.refetch(),
  })
  const filtered = q !== '' || severity.length > 0 || kind.length > 0
  const kinds = [...new Set(all?.map((alert) => alert.kind))].sort()
  const countOf = (of: (alert: Alert) => boolean) => all?.filter(of).length
  const opened = all?.find((alert) => alert.id === search.alert)
  return (
    <Page
      title="Alerts"
      note={all ? `${summary(all)}. An alert disappears when its problem is solved.` : ''}
      fullHeight
    >
      <div className="card card-fills">
        <FilterBar
          hint="Text, object or type"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={() => setSearch(emptyFilters)}
        >
          <Filter
            name="Severity"
            values={severity}
            choices={severities.map((value) => ({
              value,
              label: capitalise(value),
              count: countOf((a) => a.severity === value),
            }))}
            onChange={(values) => setSearch({ severity: severities.filter((s) => values.includes(s)) })}
          />
          <Filter
            name="Type"
            values={kind}
            choices={kinds.map((value) => ({
              value,
              label: alertKind(value),
              count: countOf((a) => a.kind === value),
            }))}
            onChange={(values) => setSearch({ kind: values })}
          />
        </FilterBar>
        <DataGrid
          noun="alert"
          list={list}
          columns={columns}
          card={(alert) => <Card alert={alert} />}
          nameOf={(alert) => alert.harm}
          sort=""
          onSort={() => {}}
          onOpen={(alert) => setSearch({ alert: alert.id }, { push: true })}
          openedId={opened?.id}
          filtered={filtered}
          onClear={() => setSearch(emptyFilters)}
          empty={<Empty title="No alerts">Problems that need attention appear here.</Empty>}
        />
      </div>
      <IdleSilences />
      <AlertDrawer
        alert={opened}
        solved={search.alert !== '' && all !== undefined && !opened}
        onClose={() => setSearch({ alert: '' }, { push: true })}
      />
    </Page>
  )
}
