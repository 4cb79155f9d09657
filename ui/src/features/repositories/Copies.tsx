import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Copy, Repository } from '../../api/types'
import { type Act } from '../../components/change/useSend'
import { useStorages } from '../../components/form/names'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { notifySuccess } from '../../components/page/notify'
import { StateBadge } from '../../components/status/StateBadge'
import { copyStates, lookOf } from '../../components/status/states'
import { bytes, plural } from '../../text/format'
import { Scrubbed } from './columns'
import { FullScrubAction, InBucket } from './InBucket'

/** Lists the copies of a repository with their state. */
export function Copies({ repository }: { repository: Repository }) {
  const cannotWrite = useDisabledReason('data:write')
  const offline = new Set(
    useStorages()
      .data?.items.filter(({ status }) => status === 'offline')
      .map(({ name }) => name),
  )
  const begin = async (act: Act, done: string) => {
    await act()
    notifySuccess(done)
  }
  const params = { path: { repository: repository.id } }
  const scrub = (storage: string) =>
    begin(
      () => unwrap(api.POST('/v1/repositories/{repository}/scrub', { params, body: { storage } })),
      `Scrub on ${storage} started.`,
    )
  const scrubFully = (storage: string) =>
    begin(
      () => unwrap(api.POST('/v1/repositories/{repository}/scrub', { params, body: { storage, full: true } })),
      `Full scrub on ${storage} started.`,
    )
  const copy = (to: string) =>
    begin(
      () => unwrap(api.POST('/v1/repositories/{repository}/copy', { params, body: { to } })),
      `Copy to ${to} started.`,
    )
  if (repository.copies.length === 0) return <p className="cell-muted">No data yet.</p>
  return (
    <ul className="copies">
      {repository.copies.map((held, i) => (
        <li key={held.storage}>
          <div className="copy-head">
            <Link to="/nodes" search={{ node: held.storage }} className="plain-link">
              {held.storage}
            </Link>
            <StateBadge look={lookOf(copyStates, held.state)} />
            {offline.has(held.storage) && <StateBadge look={copyStates.offline} />}
            <span className="copy-actions">
              {i > 0 && (
                <Action size="compact-xs" send={() => copy(held.storage)} disabledReason={cannotWrite}>
                  Copy now
                </Action>
              )}
              <Action size="compact-xs" send={() => scrub(held.storage)} disabledReason={cannotWrite}>
                Scrub now
              </Action>
              {held.bucket && (
                <FullScrubAction
                  bucket={held.bucket}
                  disabledReason={cannotWrite}
                  onConfirm={() => scrubFully(held.storage)}
                />
              )}
            </span>
          </div>
          <p className="cell-muted">
            {copySizeText(held)}; last scrub: <Scrubbed at={held.scrubbed_at} />
            {held.as_of && i > 0 && held.lost === 0 && (
              <>
                ; complete as of <Ago at={held.as_of} />
              </>
            )}
          </p>
          {held.bucket && <InBucket repository={repository.name} bucket={held.bucket} />}
          {held.lost > 0 && <p className="backup-error">{plural(held.lost, 'blob')} damaged or missing.</p>}
          {(held.differ ?? 0) > 0 && (
            <p className="backup-error">
              {plural(held.differ!, 'blob')} with different content than on the primary storage. One of the two copies
              was tampered with.
            </p>
          )}
          {held.error && <p className="backup-error">{held.error}</p>}
        </li>
      ))}
    </ul>
  )
}

/** Describes the size of a copy. */
export function copySizeText(copy: Pick<Copy, 'blobs' | 'bytes' | 'extra' | 'deleted_bytes'>): string {
  if (copy.blobs === 0) return 'size not known yet'
  const extra = copy.extra ? `, ${plural(copy.extra, 'blob')} no longer on the source` : ''
  const deleted = copy.deleted_bytes ? `, ${bytes(copy.deleted_bytes)} deleted but still kept` : ''
  return `${plural(copy.blobs, 'blob')}, ${bytes(copy.bytes)}${deleted}${extra}`
}
