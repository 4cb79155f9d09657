import { Button } from '@mantine/core'
import type { Effect } from './confirmations'
import { Question } from './Question'

/** Asks before a change that deletes backups, or gives two clients one folder. */
export function EffectQuestion({ effect, busy }: { effect: Effect; busy: boolean }) {
  return (
    <Question key={effect.field}>
      <p>
        <b>Not saved yet.</b> This will {effect.text}.
      </p>
      <div className="drawer-actions">
        <Button color="danger" type="submit" loading={busy}>
          {effect.label}
        </Button>
      </div>
    </Question>
  )
}
