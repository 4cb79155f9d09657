import { Button, Select } from '@mantine/core'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { publicPath } from '../../api/base'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Figures, Report } from '../../api/types'
import { useClientNames } from '../../components/form/names'
import { Filter } from '../../components/list/FilterBar'
import { LabelFilter } from '../../components/list/labels'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { formatQuery } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, protectionStates } from '../../components/status/states'
import { bytes, count, dateTime } from '../../text/format'
import { reportSearch } from './search'

const monthFormat = new Intl.DateTimeFormat('en-GB', { month: 'long', year: 'numeric', timeZone: 'UTC' })

/** Returns this month and the twelve before it. */
function lastMonths(now: Date) {
  return Array.from({ length: 13 }, (_, ago) => {
    const start = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - ago))
    return { value: start.toISOString().slice(0, 7), label: monthFormat.format(start) }
  })
}

/** The figures of a month for each client, with links to the whole report. */
export function ReportPage() {
  const [{ month, client, label }, setSearch] = useSearchState(reportSearch)
  const months = lastMonths(new Date())
  const query = { month: month || months[1]!.value, client, label }
  const { data, error, refetch } = useQuery({
    queryKey: keys.top('report', query),
    queryFn: () => unwrap(api.GET('/v1/report', { params: { query } })),
    placeholderData: keepPreviousData,
  })
  const address = (form: string) => publicPath(`/v1/report/${form}`) + formatQuery(query)

  return (
    <Page
      title="Report"
      note="The backups of a month. The page to print adds settings, copies, restores, downloads and deletions."
      actions={
        <>
          <Button component="a" variant="default" href={address('csv')} download>
            Save as CSV
          </Button>
          <Button component="a" href={address('html')} target="_blank">
            Open to print
          </Button>
        </>
      }
    >
      <div className="card">
        <div className="filters" role="search">
          <Select
            size="xs"
            aria-label="Month"
            data={months}
            value={query.month}
            onChange={(value) => setSearch({ month: value ?? '' })}
          />
          <Filter
            name="Client"
            values={client}
            choices={useClientNames()}
            onChange={(client) => setSearch({ client })}
          />
          <LabelFilter values={label} onChange={setSearch} />
        </div>
        {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
        {data && !error && <Clients report={data} />}
      </div>
      {data?.complete_since && (
        <p className="cell-muted">
          Before {dateTime(data.complete_since)}, only the backups that were still listed then are counted.
        </p>
      )}
    </Page>
  )
}

const columns: [string, (figures: Figures) => string][] = [
  ['Due', (f) => count(f.due)],
  ['Good', (f) => count(f.good)],
  ['Suspicious', (f) => count(f.suspicious)],
  ['Failed', (f) => count(f.failed)],
  ['Missed', (f) => count(f.missed)],
  ['Drills passed', (f) => `${count(f.drills_passed)} of ${count(f.drills_passed + f.drills_failed)}`],
  ['Restores', (f) => count(f.restores)],
  ['Downloads', (f) => count(f.downloads)],
  ['Deleted', (f) => count(f.deleted)],
  ['Size', (f) => bytes(f.size)],
]

function Clients({ report }: { report: Report }) {
  const cells = (figures: Figures) =>
    columns.map(([title, text]) => (
      <td key={title} className="is-number">
        {text(figures)}
      </td>
    ))

  if (report.clients.length === 0) return <p className="card-pad cell-muted">No client existed in this month.</p>

  return (
    <div className="table-scroll is-whole" role="region" aria-label="Clients" tabIndex={0}>
      <table className="plain-table">
        <thead>
          <tr>
            <th>Client</th>
            <th>Protection now</th>
            {columns.map(([title]) => (
              <th key={title} className="is-number">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {report.clients.map(({ name, status, reason, total }, index) => (
            <tr key={index}>
              <td>{name}</td>
              <td>
                <StateBadge look={lookOf(protectionStates, status)} title={reason} />
              </td>
              {cells(total)}
            </tr>
          ))}
          <tr className="is-total">
            <td colSpan={2}>Total</td>
            {cells(report.total)}
          </tr>
        </tbody>
      </table>
    </div>
  )
}
