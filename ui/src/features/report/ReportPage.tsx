import { Button, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { publicPath } from '../../api/base'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Report } from '../../api/types'
import { useClientNames } from '../../components/form/names'
import { Filter } from '../../components/list/FilterBar'
import { LabelFilter } from '../../components/list/labels'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { formatQuery } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { dateTime } from '../../text/format'
import { ClientMonths } from './ClientMonths'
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
  })
  const isNewGrid = !month && data?.total.due === 0 && data.total.manual === 0
  const thisMonth = months[0]!.value
  useEffect(() => {
    if (isNewGrid) setSearch({ month: thisMonth })
  }, [isNewGrid, thisMonth, setSearch])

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
        {!data && !error && <p className="card-pad cell-muted">Making the report…</p>}
        {data && !error && data.clients.length > 0 && <Summary report={data} />}
        {data && !error && <ClientMonths report={data} />}
      </div>
      {data?.complete_since && (
        <p className="cell-muted">
          Before {dateTime(data.complete_since)}, only the backups that were still listed then are counted.
        </p>
      )}
    </Page>
  )
}

const shownAtFirst = 5

function Summary({ report }: { report: Report }) {
  const [all, setAll] = useState(false)
  const more = all ? 0 : (report.problems?.length ?? 0) - shownAtFirst
  return (
    <section className="card-pad">
      <div className="card-head">
        <h2>{report.summary}</h2>
      </div>
      {report.problems && (
        <ul>
          {report.problems.slice(0, all ? undefined : shownAtFirst).map((problem) => (
            <li key={problem}>{problem}</li>
          ))}
          {more > 0 && (
            <li>
              <button type="button" className="link-button" onClick={() => setAll(true)}>
                {more} more
              </button>
            </li>
          )}
        </ul>
      )}
      <p className="cell-muted">{report.notes?.join(' ')}</p>
    </section>
  )
}
