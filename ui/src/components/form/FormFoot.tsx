import { Button } from '@mantine/core'
import type { Problem } from '../../api/problem'
import { ErrorPanel } from '../page/ErrorPanel'
import { ConflictQuestion, type FieldTexts } from './ConflictQuestion'
import { EffectQuestion } from './EffectQuestion'
import type { Draft } from './useDraft'

interface Props {
  /** Label of the submit button. */
  submitLabel: string
  busy: boolean
  disabled?: boolean
  problem: Problem | undefined
  /** Fields that show their own errors. */
  fields?: readonly string[]
  /** The entries of the form, which the cancel button discards. */
  draft?: Pick<Draft<object>, 'restored' | 'forget' | 'restart' | 'conflicts' | 'takeTheirs' | 'effect'>
  /** Describes fields in the question about conflicts. */
  texts?: FieldTexts
  onCancel: () => void
  /** Label of the cancel button. */
  cancelLabel?: string
}

/** The foot of a form, with errors that no field shows, and the buttons. */
export function FormFoot({
  submitLabel,
  busy,
  disabled,
  problem,
  fields = [],
  draft,
  texts,
  onCancel,
  cancelLabel = 'Cancel',
}: Props) {
  const shownByFields =
    problem !== undefined &&
    Object.keys(problem.fields).length > 0 &&
    Object.keys(problem.fields).every((f) => fields.includes(f))
  return (
    <>
      {problem && !shownByFields && <ErrorPanel problem={problem} />}
      {draft && draft.conflicts.length > 0 && (
        <ConflictQuestion conflicts={draft.conflicts} texts={texts} onTakeTheirs={draft.takeTheirs} />
      )}
      {draft?.effect && <EffectQuestion effect={draft.effect} busy={busy} />}
      <div className="dialog-buttons">
        {draft?.restored && (
          <p className="form-restored" role="status">
            Unsaved entries restored.
            <Button variant="subtle" onClick={draft.restart}>
              Start over
            </Button>
          </p>
        )}
        <Button
          variant="default"
          onClick={() => {
            draft?.forget()
            onCancel()
          }}
        >
          {cancelLabel}
        </Button>
        <Button type="submit" loading={busy} disabled={disabled || Boolean(draft?.conflicts.length || draft?.effect)}>
          {submitLabel}
        </Button>
      </div>
    </>
  )
}
