import { SegmentedControl } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import type { Figures, Report } from '../../api/types'
import { DayLegend, DayStrip } from '../../components/history/DayStrip'
import { Empty } from '../../components/page/Empty'
import { clusterOrigin } from '../../components/sesam/origin'
import { StateBadge } from '../../components/status/StateBadge'
import { isFine, lookOf, protectionStates } from '../../components/status/states'
import { bytes, count, plural } from '../../text/format'
import './report.css'

type Client = Report['clients'][number]

const harm = ({ total: f }: Client) => f.failed + f.missed + f.suspicious + (f.incomplete ?? 0) + f.drills_failed

/** The report is sorted by name. */
const orders = {
  Problems: (a: Client, b: Client) => Number(isFine(a.status)) - Number(isFine(b.status)) || harm(b) - harm(a),
  Name: () => 0,
  Size: (a: Client, b: Client) => b.total.size - a.total.size,
}

/** Each row has some forty elements, so thousands of them would stall the page. */
const rowsAtATime = 200

/** The month of each client: a strip of days, and the figures that are not zero. */
export function ClientMonths({ report }: { report: Report }) {
  const [order, setOrder] = useState<keyof typeof orders>('Problems')
  const [shown, setShown] = useState(rowsAtATime)
  if (report.clients.length === 0)
    return (
      <Empty title="No clients in this month">The report shows each day of a client from the time it is added.</Empty>
    )

  const dayOf = (result: string, index: number) => ({
    day: `${report.month}-${`${index + 1}`.padStart(2, '0')}`,
    result,
  })

  return (
    <>
      <div className="months-head">
        <p>
          <b>Total: </b>
          <Counts figures={report.total} />
        </p>
        <DayLegend />
        <SegmentedControl
          size="xs"
          aria-label="Sort by"
          data={Object.keys(orders)}
          value={order}
          onChange={(value) => setOrder(value as keyof typeof orders)}
        />
      </div>
      <ul className="months" aria-label="Clients">
        {[...report.clients]
          .sort(orders[order])
          .slice(0, shown)
          .map(({ name, origin = clusterOrigin, status, reason, total, days }, index) => (
            <li key={index}>
              {status === 'removed' ? (
                <span>{name}</span>
              ) : origin !== clusterOrigin ? (
                <Link to="/clients" search={{ origin, q: name }} className="plain-link">
                  {name} on {origin}
                </Link>
              ) : (
                <Link to="/clients/$client" params={{ client: name }} className="plain-link">
                  {name}
                </Link>
              )}
              <StateBadge look={lookOf(protectionStates, status)} title={`Protection today. ${reason ?? ''}`} />
              <DayStrip days={days?.map(dayOf) ?? []} />
              <Counts figures={total} />
            </li>
          ))}
      </ul>
      {report.clients.length > shown && (
        <p className="card-pad">
          <button type="button" className="link-button" onClick={() => setShown(shown + rowsAtATime)}>
            Show more of {plural(report.clients.length, 'client')}
          </button>
        </p>
      )}
    </>
  )
}

function Counts({ figures: f }: { figures: Figures }) {
  const bad = [
    f.failed && `${count(f.failed)} failed`,
    f.missed && `${count(f.missed)} missed`,
    f.suspicious && `${count(f.suspicious)} suspicious`,
    f.incomplete && `${count(f.incomplete)} incomplete`,
    f.drills_failed && plural(f.drills_failed, 'failed drill'),
    f.checks_not_run && `${plural(f.checks_not_run, 'check')} could not run`,
    f.restores_failed && plural(f.restores_failed, 'failed restore'),
  ].filter(Boolean)
  const rest = [
    `${count(f.good)} good`,
    f.drills_passed && plural(f.drills_passed, 'passed drill'),
    f.checks_passed && `restored for a check in ${(f.check_restore_seconds ?? 0).toFixed(1)} s`,
    f.restores && plural(f.restores, 'restore'),
    f.downloads && plural(f.downloads, 'download'),
    f.size && bytes(f.size),
  ].filter(Boolean)

  return (
    <span>
      {bad.length > 0 && <b className="months-bad">{bad.join(', ')}; </b>}
      {rest.join(', ')}
    </span>
  )
}
