import { AreaChart, BarChart } from '@mantine/charts'
import '@mantine/charts/styles.layer.css'
import type { HistoryDay } from '../../api/types'
import { type Measure, measures } from './measures'

const dayFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', timeZone: 'UTC' })

/** More bars would be narrower than the gaps between them. */
const maxBars = 100

interface Props {
  days: HistoryDay[]
  measure: Measure
  onDay?: (day: string) => void
}

/** The chart of a history. The library is large, so this module is loaded on demand. */
export default function HistoryChart({ days, measure, onDay }: Props) {
  const { series, format } = measures[measure]
  const chart = {
    h: '100%',
    type: 'stacked' as const,
    data: days.map((day) => ({ ...day, day: dayFormat.format(new Date(day.day)) })),
    dataKey: 'day',
    series,
    valueFormatter: format,
    withLegend: series.length > 1,
    accessibilityLayer: false,
    textColor: 'var(--muted)',
    gridColor: 'var(--line)',
    xAxisProps: { minTickGap: 24 },
    yAxisProps: { allowDecimals: false, width: 72, tickCount: 3 },
  }

  const onClick = ({ activeLabel }: { activeLabel?: unknown }) => {
    const clicked = days[chart.data.findIndex(({ day }) => day === activeLabel)]
    if (clicked) onDay?.(clicked.day)
  }

  if (days.length <= maxBars)
    return (
      <BarChart
        {...chart}
        barProps={{ cursor: onDay && 'pointer' }}
        barChartProps={{ barCategoryGap: '15%', onClick }}
      />
    )
  return <AreaChart {...chart} curveType="step" withDots={false} withGradient={false} fillOpacity={1} strokeWidth={0} />
}
