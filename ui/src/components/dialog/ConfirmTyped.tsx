import { Button, TextInput } from '@mantine/core'
import { type FormEvent, type ReactNode, useEffect, useId, useState } from 'react'
import { asProblem, type Problem } from '../../api/problem'
import { ErrorPanel } from '../page/ErrorPanel'
import { Modal } from './Dialog'

interface Props {
  opened: boolean
  onClose: () => void
  title: string
  /** Explains the consequences. */
  children: ReactNode
  /** Text that must be typed to confirm. Without it, a click is enough. */
  phrase?: string
  /** Label of the confirm button. */
  confirmLabel: string
  /** Label of the cancel button. */
  cancelLabel?: string
  onConfirm: () => Promise<void>
}

/** Confirmation dialog for actions that can't be undone. */
export function ConfirmTyped(props: Props) {
  return (
    <Modal opened={props.opened} onClose={props.onClose} title={props.title} size={440}>
      {props.opened && <Body {...props} />}
    </Modal>
  )
}

function Body({ onClose, children, phrase, confirmLabel, cancelLabel = 'Cancel', onConfirm }: Props) {
  const [typed, setTyped] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<Problem>()
  const label = useId()
  useEffect(() => setProblem(undefined), [typed])
  const ready = phrase === undefined || typed.trim() === phrase

  const submit = async (event: FormEvent) => {
    event.preventDefault()
    if (!ready || busy) return
    setBusy(true)
    try {
      await onConfirm()
      onClose()
    } catch (thrown) {
      setProblem(asProblem(thrown))
      setBusy(false)
    }
  }

  return (
    <form onSubmit={submit} className="dialog">
      <div className="dialog-text">{children}</div>
      {phrase !== undefined && (
        <TextInput
          id={label}
          label={
            <>
              Type <code>{phrase}</code> to confirm
            </>
          }
          value={typed}
          onChange={(e) => setTyped(e.currentTarget.value)}
          autoComplete="off"
          spellCheck={false}
          data-autofocus
        />
      )}
      {problem && <ErrorPanel problem={problem} />}
      <div className="dialog-buttons">
        <Button variant="default" onClick={onClose}>
          {cancelLabel}
        </Button>
        <Button type="submit" color="danger" disabled={!ready} loading={busy}>
          {confirmLabel}
        </Button>
      </div>
    </form>
  )
}
