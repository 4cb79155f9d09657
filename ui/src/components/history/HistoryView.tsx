import { SegmentedControl } from '@mantine/core'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { lazy, Suspense, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import { ErrorPanel } from '../page/ErrorPanel'
import { type Measure, measures, summaryOf } from './measures'
import './history.css'

const HistoryChart = lazy(() => import('./HistoryChart'))

const periods = [
  { value: '30', label: '30 days' },
  { value: '365', label: 'Year' },
]

interface Props {
  /** Whose history to show. Without it, that of all clients. */
  of?: { client?: string[]; task?: string; storage?: string }
}

/** A chart of the results, durations or sizes of each day. */
export function HistoryView({ of }: Props) {
  const [days, setDays] = useState('30')
  const [measure, setMeasure] = useState<Measure>(of?.storage ? 'size' : 'results')
  const query = { ...of, days: Number(days) }
  const { data, error, refetch } = useQuery({
    queryKey: keys.top('history', query),
    queryFn: () => unwrap(api.GET('/v1/history', { params: { query } })),
    enabled: useRight('backups:read'),
    placeholderData: keepPreviousData,
    refetchInterval: 60_000,
  })

  const navigate = useNavigate()
  const showBackups = (day: string) =>
    void navigate({ to: '/backups', search: { from: day, to: day, client: of?.client?.[0], task: of?.task } })

  if (error) return <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />
  if (!data?.days) return null

  return (
    <div className="history">
      <div className="history-choices">
        <SegmentedControl
          size="xs"
          aria-label="Measure"
          data={Object.entries(measures).map(([value, { label }]) => ({ value, label }))}
          value={measure}
          onChange={(value) => setMeasure(value as Measure)}
        />
        <SegmentedControl size="xs" aria-label="Period" data={periods} value={days} onChange={setDays} />
      </div>
      <div className="history-chart" aria-hidden="true">
        <Suspense>
          <HistoryChart days={data.days} measure={measure} onDay={of?.storage ? undefined : showBackups} />
        </Suspense>
      </div>
      <p className="cell-muted">
        {summaryOf(measure, data.total)} Days are in {data.zone ?? 'UTC'}.
        {!of && measure !== 'results' && ' SEP sesam servers are not counted.'}
      </p>
    </div>
  )
}
