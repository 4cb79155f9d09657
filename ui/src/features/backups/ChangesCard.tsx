import { SegmentedControl } from '@mantine/core'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import type { Backup, Difference } from '../../api/types'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { bytes, capitalise, count, plural } from '../../text/format'

const kinds = ['new', 'changed', 'deleted'] as const
const limit = 100

/** The files that are new, changed or deleted since the backup before, the largest first. */
export function ChangesCard({ backup }: { backup: Backup }) {
  const [kind, setKind] = useState('all')
  const query = { change: kind === 'all' ? undefined : kind, limit }
  const { data, error, refetch } = useQuery({
    queryKey: ['difference', backup.id, query],
    queryFn: () => unwrap(api.GET('/v1/backups/{backup}/diff', { params: { path: { backup: backup.id }, query } })),
    placeholderData: keepPreviousData,
    staleTime: 'static',
  })

  return (
    <section className="card card-pad difference">
      <div className="card-head">
        <h2>What changed</h2>
        <SegmentedControl
          size="xs"
          aria-label="Kind of change"
          data={['all', ...kinds].map((value) => ({ value, label: capitalise(value) }))}
          value={kind}
          onChange={setKind}
        />
      </div>
      {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
      {!data && !error && <p className="cell-muted">Comparing the backups…</p>}
      {data?.new && <Changes difference={data} />}
    </section>
  )
}

function Changes({ difference }: { difference: Difference }) {
  const { base, backup, items, total } = difference
  const totals = kinds.map(
    (kind) => `${plural(difference[kind].files, `${kind} file`)} (${bytes(difference[kind].bytes)})`,
  )

  return (
    <>
      <p className="cell-muted">
        {base ? (
          <Link to="/backups/$id" params={{ id: base }}>
            Since the backup before
          </Link>
        ) : (
          'No earlier backup'
        )}
        : {totals.join(', ')}.{total > items.length && ` These are the ${limit} largest of ${count(total)} changes.`}
      </p>
      {items.length > 0 && (
        <div className="table-scroll" role="region" aria-label="Changes" tabIndex={0}>
          <table className="plain-table">
            <thead>
              <tr>
                <th>Change</th>
                <th>Path</th>
                <th className="is-number">Size</th>
              </tr>
            </thead>
            <tbody>
              {items.map(({ change, path, type, files, size, old_size }) => (
                <tr key={change + path}>
                  <td>{capitalise(change)}</td>
                  <td className="is-text">
                    <Link
                      to="/backups/$id/browse"
                      params={{ id: change === 'deleted' ? base : backup }}
                      search={{ path: type === 'directory' ? path : path.replace(/[^/]*$/, '') }}
                    >
                      {path}
                    </Link>
                    {type === 'directory' && <span className="cell-muted"> with {plural(files, 'file')}</span>}
                  </td>
                  <td className="is-number">
                    {change === 'changed' && <span className="cell-muted">{bytes(old_size ?? 0)} → </span>}
                    {bytes(size)}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  )
}
