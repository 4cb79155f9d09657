import { Button } from '@mantine/core'
import type { RefObject } from 'react'
import { useLayoutEffect, useRef, useState } from 'react'
import type { Problem } from '../../api/problem'
import { ErrorPanel } from '../page/ErrorPanel'
import { showField } from './ChangeForm'
import { ConflictQuestion, type FieldTexts } from './ConflictQuestion'
import { EffectQuestion } from './EffectQuestion'
import type { Draft } from './useDraft'

interface Props {
  /** Label of the submit button. */
  submitLabel: string
  /** The change can't be undone. */
  danger?: boolean
  busy: boolean
  disabled?: boolean
  problem: Problem | undefined
  /** The entries of the form, which the cancel button discards. */
  draft?: Pick<Draft<object>, 'resume' | 'forget' | 'conflicts' | 'takeTheirs' | 'effect'>
  /** Describes fields in the question about conflicts. */
  texts?: FieldTexts
  onCancel: () => void
  /** Label of the cancel button. */
  cancelLabel?: string
}

/** Moves the focus to the first field with an error. Returns whether the fields show all that a problem says. */
function useErrorsAtFields(problem: Problem | undefined, inForm: RefObject<HTMLElement | null>): boolean {
  const [shown, setShown] = useState<Problem>()

  useLayoutEffect(() => {
    const form = inForm.current?.closest('form')
    const messages = Object.values(problem?.fields ?? {})
    if (!form || messages.length === 0) return

    const texts = [...form.querySelectorAll('.mantine-InputWrapper-error, .form-error')].map((one) => one.textContent)
    if (messages.every((message) => texts.includes(message))) setShown(problem)

    const field = form.querySelector<HTMLElement>('[aria-invalid=true]')
    if (field) showField(field)
  }, [problem, inForm])

  return shown === problem
}

/** The foot of a form, with errors that no field shows, and the buttons. */
export function FormFoot({
  submitLabel,
  busy,
  disabled,
  problem,
  danger,
  draft,
  texts,
  onCancel,
  cancelLabel = 'Cancel',
}: Props) {
  const buttons = useRef<HTMLDivElement>(null)
  const shownByFields = useErrorsAtFields(problem, buttons)

  return (
    <>
      {problem && !shownByFields && <ErrorPanel problem={problem} />}
      {draft && draft.conflicts.length > 0 && (
        <ConflictQuestion conflicts={draft.conflicts} texts={texts} onTakeTheirs={draft.takeTheirs} />
      )}
      {draft?.effect && <EffectQuestion effect={draft.effect} busy={busy} />}
      <div className="dialog-buttons" ref={buttons}>
        {draft?.resume && (
          <p className="form-restored" role="status">
            You left unsaved entries.
            <Button variant="subtle" onClick={draft.resume}>
              Take them back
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
          {problem?.awaitsApproval ? 'Close' : cancelLabel}
        </Button>
        <Button
          type="submit"
          color={danger ? 'danger' : undefined}
          loading={busy}
          disabled={disabled || Boolean(draft?.conflicts.length || draft?.effect)}
        >
          {submitLabel}
        </Button>
      </div>
    </>
  )
}
