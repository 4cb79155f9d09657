import { Button } from '@mantine/core'
import { capitalise } from '../../text/format'
import { Question } from './Question'

/** Asks before a change after which a retention deletes backups. */
export function DeletionQuestion({ deletion, busy }: { deletion: string; busy: boolean }) {
  return (
    <Question>
      <p>
        <b>Not saved yet.</b> {capitalise(deletion)}.
      </p>
      <div className="drawer-actions">
        <Button color="danger" type="submit" loading={busy}>
          Save and delete backups
        </Button>
      </div>
    </Question>
  )
}
