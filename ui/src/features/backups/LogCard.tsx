import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Backup, Line } from '../../api/types'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { AllWarnings } from '../../components/runs/AllWarnings'
import { isActive } from '../../components/runs/run'
import { isRemote } from '../../components/sesam/origin'
import { dateTime, plural, timeOfDay } from '../../text/format'

const tones: Record<string, string> = { error: 'red', warning: 'amber' }

/** The log of a backup. */
export function LogCard({ backup }: { backup: Backup }) {
  const live = isActive(backup.status)
  const log = useQuery({
    // The status is part of the key, so that the log is fetched once more after the end.
    queryKey: [...keys.one('backups', backup.id), 'log', live],
    queryFn: () => unwrap(api.GET('/v1/backups/{backup}/log', { params: { path: { backup: backup.id } } })),
    refetchInterval: live ? 2000 : false,
    retry: false,
  })
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Log</h2>
        {log.data && log.data.total > 0 && <span>{plural(log.data.total, 'line')}</span>}
      </div>
      {log.error && <ErrorPanel problem={asProblem(log.error)} onRetry={() => void log.refetch()} />}
      {log.data && log.data.items.length === 0 && (
        <p className="cell-muted">{live ? 'No log entries yet.' : 'No log entries.'}</p>
      )}
      {log.data && log.data.items.length > 0 && <Lines lines={log.data.items} />}
      {!live && (backup.stats.warnings ?? 0) > 0 && !isRemote(backup) && (
        <AllWarnings noun="backups" id={backup.id} warnings={backup.stats.warnings!} />
      )}
    </section>
  )
}

function Lines({ lines }: { lines: Line[] }) {
  return (
    <ol className="log" tabIndex={0} aria-label="Log entries">
      {lines.map((line, i) => (
        <li key={i} className={tones[line.level] && `tone-${tones[line.level]}`}>
          <time dateTime={line.at} title={dateTime(line.at)}>
            {timeOfDay(line.at)}
          </time>
          <span>
            {tones[line.level] && <b>{line.level}: </b>}
            {line.text}
          </span>
        </li>
      ))}
    </ol>
  )
}
