import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Division, Reader } from '../../api/types'
import { parseDuration } from '../../text/durations'
import { bytes, count, duration, plural } from '../../text/format'
import { Code, Details } from '../page/Details'
import { Progress } from '../status/Meter'
import { isActive } from './run'
import './division.css'

/** Returns how a backup or a job is divided. It is polled while the run is active. */
export function useDivision(noun: 'backups' | 'jobs', { id, status }: { id: string; status: string }) {
  const live = isActive(status)

  return useQuery({
    // With live in the key, the final figures are fetched after the end.
    queryKey: [...keys.one(noun, id), 'division', live],
    queryFn: () =>
      noun === 'backups'
        ? unwrap(api.GET('/v1/backups/{backup}/division', { params: { path: { backup: id } } }))
        : unwrap(api.GET('/v1/jobs/{job}/division', { params: { path: { job: id } } })),
    refetchInterval: live ? 2000 : false,
    placeholderData: keepPreviousData,
    retry: false,
  })
}

/** Whether there is anything to tell: readers were asked for, or they are recommended. */
export function isWorthShowing({ divided, requested_readers, further_reader }: Division): boolean {
  return divided || requested_readers !== 1 || further_reader.recommended
}

/** Shows why a run is divided or not, the work of each reader, and the repeated parts. */
export function DivisionView({ division }: { division: Division }) {
  const { readers, refused, repeated } = division
  const unlisted = division.parts_repeated - repeated.length

  return (
    <div className="division">
      {division.divided && <p>{partCountsText(division)}</p>}
      {readers.length > 0 && <ReaderTable readers={readers} running={division.parts_running > 0} />}
      <Details rows={facts(division)} />
      {refused.length > 0 && (
        <Notes title="Refused readers">
          {refused.map(({ node, reason }) => (
            <li key={node}>
              <b>{node}</b>: {reason}
            </li>
          ))}
        </Notes>
      )}
      {repeated.length > 0 && (
        <Notes title="Parts that were split or repeated">
          {repeated.map(({ number, name, node, reason }, at) => (
            <li key={at}>
              <b>
                Part {number}, {name}
              </b>
              {node && ` (taken from ${node})`}: {reason}
            </li>
          ))}
          {unlisted > 0 && <li>and {count(unlisted)} more</li>}
        </Notes>
      )}
    </div>
  )
}

function partCountsText({ parts, parts_done: done, parts_running: running, parts_failed: failed }: Division): string {
  const counts = [`${count(done)} of ${plural(parts, 'part')} done`]
  if (running > 0) counts.push(`${count(running)} running`)
  if (failed > 0) counts.push(`${count(failed)} not completed`)

  return counts.join(', ')
}

function ReaderTable({ readers, running }: { readers: Reader[]; running: boolean }) {
  return (
    <table className="readers" aria-label="Readers">
      <thead>
        <tr>
          <th scope="col">Reader</th>
          <th scope="col">Parts</th>
          <th scope="col">Files</th>
          <th scope="col">Data</th>
          <th scope="col">Speed</th>
        </tr>
      </thead>
      {readers.map((reader) => (
        <tbody key={reader.node}>
          <tr>
            <th scope="row">
              <Link to="/nodes" search={{ node: reader.node }} className="plain-link">
                {reader.node}
              </Link>
            </th>
            <td>{count(reader.parts)}</td>
            <td>{count(reader.files)}</td>
            <td>{bytes(reader.bytes)}</td>
            <td>{bytes(reader.rate)}/s</td>
          </tr>
          {running && (
            <tr>
              <td colSpan={5}>
                <CurrentPart reader={reader} />
              </td>
            </tr>
          )}
        </tbody>
      ))}
    </table>
  )
}

function CurrentPart({ reader: { node, current_part: part } }: { reader: Reader }) {
  if (!part) return <div className="reader-part">No part at the moment</div>

  const done = part.percent === undefined ? undefined : part.percent / 100
  return (
    <div className="reader-part">
      <span title={part.name}>
        Part {part.number}: {part.name}
      </span>
      <Progress label={`Progress of the current part of ${node}`} value={done} />
    </div>
  )
}

function Notes({ title, children }: { title: string; children: ReactNode }) {
  return (
    <div>
      <h3>{title}</h3>
      <ul className="division-notes" aria-label={title} tabIndex={0}>
        {children}
      </ul>
    </div>
  )
}

function facts({ divided, reason, node, times, further_reader: further }: Division): [string, ReactNode][] {
  const rows: [string, ReactNode][] = [[divided ? 'Why several readers' : 'Why one reader', reason]]
  const time = (seconds: number) => duration(seconds * 1000)

  if (times)
    rows.push(['Time', `${time(times.parts_seconds)} in parts, ${time(times.serial_seconds)} on ${node} alone`])
  if (times?.longest_part) rows.push(['Longest part', `${times.longest_part}, ${time(times.longest_part_seconds)}`])
  if (further.text) {
    rows.push([
      'A further reader',
      <div key="further" className="division-advice">
        {further.text.replace(/\b[\d.]+m?s\b/g, (seconds) => duration(parseDuration(seconds) ?? 0))}
        {further.command && <Code>{further.command}</Code>}
      </div>,
    ])
  }

  return rows
}
