import { BarChart } from '@mantine/charts'
import '@mantine/charts/styles.layer.css'
import type { HistoryDay } from '../../api/types'
import { type Measure, measures } from './measures'

const dayFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', timeZone: 'UTC' })

/** The bars of a history. The library is large, so this module is loaded on demand. */
export default function HistoryChart({ days, measure }: { days: HistoryDay[]; measure: Measure }) {
  const { series, format } = measures[measure]
  return (
    <BarChart
      h="100%"
      type="stacked"
      data={days.map((day) => ({ ...day, day: dayFormat.format(new Date(day.day)) }))}
      dataKey="day"
      series={series}
      valueFormatter={format}
      withLegend={series.length > 1}
      accessibilityLayer={false}
      textColor="var(--muted)"
      gridColor="var(--line)"
      xAxisProps={{ minTickGap: 24 }}
      yAxisProps={{ allowDecimals: false, width: 64 }}
      barChartProps={{ barCategoryGap: days.length > 100 ? 0 : '15%' }}
    />
  )
}
