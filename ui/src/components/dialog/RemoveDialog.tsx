import type { ReactNode } from 'react'
import type { Schemas } from '../../api/types'
import { plural } from '../../text/format'
import { type Named, sendEach } from '../change/sendEach'
import { notifyWarning } from '../page/notify'
import { ConfirmTyped } from './ConfirmTyped'

interface Props {
  /** What one object is called in messages. */
  singularNoun: string
  /** The objects to remove. The dialog is open while there are any. */
  objects: Named[]
  remove: (id: string) => Promise<unknown>
  onClose: () => void
  /** Called with the ids that could not be removed. */
  onDone: (failed: string[]) => unknown
  /** Explains the consequences. */
  children: ReactNode
}

/** Removes objects permanently, after their name or number was typed. */
export function RemoveDialog({ singularNoun, objects, remove, onClose, onDone, children }: Props) {
  const singleObject = objects.length === 1 ? objects[0] : undefined
  const confirm = async () => {
    const kept: string[] = [] // a server's objects with savesets are only disabled
    const failed = await sendEach(
      objects,
      (n) => (n > kept.length ? `${plural(n - kept.length, singularNoun)} removed.` : ''),
      async (id) => {
        const answer = (await remove(id)) as Partial<Schemas['Kept']> | undefined
        if (answer?.message) kept.push(answer.message)
      },
    )
    notifyWarning(`${plural(kept.length, singularNoun)} not removed`, kept)
    await onDone(failed)
  }
  return (
    <ConfirmTyped
      opened={objects.length > 0}
      onClose={onClose}
      title={singleObject ? `Remove ${singleObject.name}?` : `Remove ${plural(objects.length, singularNoun)}?`}
      objects={singleObject ? undefined : objects}
      phrase={singleObject ? singleObject.name : `remove ${objects.length}`}
      confirmLabel="Remove"
      onConfirm={confirm}
    >
      {children}
    </ConfirmTyped>
  )
}
