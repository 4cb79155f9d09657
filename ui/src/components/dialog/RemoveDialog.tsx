import { useQueryClient } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { keys, type Noun } from '../../api/queries'
import type { Schemas } from '../../api/types'
import { plural } from '../../text/format'
import { notifyWarning, runForEach } from '../page/notify'
import { ConfirmTyped } from './ConfirmTyped'

interface Props {
  noun: Noun
  /** What one object is called in messages. */
  singularNoun: string
  /** The objects to remove. The dialog is open while there are any. */
  objects: { id: string; name: string }[]
  remove: (id: string) => Promise<unknown>
  onClose: () => void
  /** Called with the ids that could not be removed. The objects are read again when it has ended. */
  onDone: (failed: string[]) => unknown
  /** Explains the consequences. */
  children: ReactNode
}

/** Removes objects permanently, after their name or number was typed. */
export function RemoveDialog({ noun, singularNoun, objects, remove, onClose, onDone, children }: Props) {
  const queries = useQueryClient()
  const singleObject = objects.length === 1 ? objects[0] : undefined
  const confirm = async () => {
    const kept: string[] = [] // a server's objects with savesets are only disabled
    const failed = await runForEach(
      objects.map((object) => object.id),
      (n) => (n > kept.length ? `${plural(n - kept.length, singularNoun)} removed.` : ''),
      async (id) => {
        const answer = (await remove(id)) as Partial<Schemas['Kept']> | undefined
        if (answer?.message) kept.push(answer.message)
      },
    )
    notifyWarning(`${plural(kept.length, singularNoun)} not removed`, kept)
    await onDone(failed)
    await queries.invalidateQueries({ queryKey: keys.all(noun) })
    void queries.invalidateQueries({ queryKey: keys.stats })
  }
  return (
    <ConfirmTyped
      opened={objects.length > 0}
      onClose={onClose}
      title={singleObject ? `Remove ${singleObject.name}?` : `Remove ${plural(objects.length, singularNoun)}?`}
      phrase={singleObject ? singleObject.name : `remove ${objects.length}`}
      confirmLabel="Remove"
      onConfirm={confirm}
    >
      {children}
    </ConfirmTyped>
  )
}
