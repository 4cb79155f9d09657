import { TextInput } from '@mantine/core'
import { type ReactNode, useId, useState } from 'react'
import { type Named } from '../change/sendEach'
import { type Act, useSend } from '../change/useSend'
import { ChangeForm } from '../form/ChangeForm'
import { FormFoot } from '../form/FormFoot'
import { Modal } from './Dialog'
import { ObjectList } from './ObjectList'

interface Props {
  opened: boolean
  onClose: () => void
  title: string
  /** The objects that it changes, if the title doesn't name them. */
  objects?: Named[]
  /** Explains the consequences. */
  children: ReactNode
  /** Text that must be typed to confirm. Without it, a click is enough. */
  phrase?: string
  /** Label of the confirm button. */
  confirmLabel: string
  /** Label of the cancel button. */
  cancelLabel?: string
  /** Keeps the user from confirming, until a choice in the dialog is made. */
  disabled?: boolean
  onConfirm: Act
}

/** Confirmation dialog for actions that can't be undone. */
export function ConfirmTyped(props: Props) {
  return (
    <Modal opened={props.opened} onClose={props.onClose} title={props.title} size={440}>
      {props.opened && <Body {...props} />}
    </Modal>
  )
}

function Body({
  onClose,
  objects,
  children,
  phrase,
  confirmLabel,
  cancelLabel = 'Cancel',
  disabled,
  onConfirm,
}: Props) {
  const [typed, setTyped] = useState('')
  const { busy, problem, send } = useSend()
  const label = useId()
  const ready = !disabled && (phrase === undefined || typed.trim() === phrase)

  const submit = () =>
    ready &&
    send(async () => {
      await onConfirm()
      onClose()
    })

  return (
    <ChangeForm name="confirmation" onSubmit={submit} className="dialog">
      <div className="dialog-text">
        {objects && <ObjectList objects={objects} />}
        {children}
      </div>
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
      <FormFoot
        submitLabel={confirmLabel}
        danger
        busy={busy}
        disabled={!ready}
        problem={problem}
        onCancel={onClose}
        cancelLabel={cancelLabel}
      />
    </ChangeForm>
  )
}
