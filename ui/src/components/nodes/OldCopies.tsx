import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { OldCopies as Old } from '../../api/types'
import { bytes, dateTime } from '../../text/format'
import { ConfirmTyped } from '../dialog/ConfirmTyped'
import { Action } from '../page/Action'
import { notifySuccess } from '../page/notify'

/** Describes how much space old copies take, and when it is freed. */
export function oldCopiesText(old: Omit<Old, 'count'>): string {
  const what = `${old.bytes > 0 ? bytes(old.bytes) : 'Data'} on ${old.storage}`
  if (old.freed_at) return `${what} will be freed by ${dateTime(old.freed_at)}.`
  return `${what} ${old.state === 'kept' ? 'is kept' : 'can’t be freed yet'}, because ${old.reason}.`
}

/** Lists data that has moved away and still takes space: of one repository, or all on a storage. */
export function OldCopies({ all = [], repository }: { all?: Old[]; repository?: string }) {
  const cannotWrite = useDisabledReason('data:write')
  const [storage, setStorage] = useState('')
  const storagesKeepingCopies = new Set(all.filter((old) => old.state === 'kept').map((old) => old.storage))

  const reclaim = async () => {
    await unwrap(api.POST('/v1/nodes/{node}/reclaim', { params: { path: { node: storage } }, body: { repository } }))
    notifySuccess(`${storage} will free the space.`)
  }

  if (all.length === 0) return null
  return (
    <>
      <h2>Data that has moved away</h2>
      {all.map((old) => (
        <p key={old.storage + old.reason}>{oldCopiesText(old)}</p>
      ))}
      {[...storagesKeepingCopies].map((name) => (
        <div key={name} className="drawer-actions">
          <Action onClick={() => setStorage(name)} disabledReason={cannotWrite}>
            Reclaim the space on {name}…
          </Action>
        </div>
      ))}
      <ConfirmTyped
        opened={storage !== ''}
        onClose={() => setStorage('')}
        title={`Delete ${repository ? `the old copy of ${repository}` : 'all old copies'} on ${storage}?`}
        phrase={storage}
        confirmLabel="Delete"
        onConfirm={reclaim}
      >
        <p>
          The storage first keeps the data as long as all deleted data, three days by default. It deletes it only while
          the current copies are complete and undamaged.
        </p>
      </ConfirmTyped>
    </>
  )
}
