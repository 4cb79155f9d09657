import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import { CopyText } from './CopyText'
import './secret.css'

/** A secret with a copy button. */
export function Secret({ label, text }: { label: string; text: string }) {
  return (
    <div className="secret">
      <p className="secret-label">{label}</p>
      <code>{text}</code>
      <CopyText text={text} />
    </div>
  )
}

/** Shows a new secret, which the server can't show again. */
export function SecretOnce({
  label,
  text,
  note,
  onClose,
  children,
}: {
  label: string
  text: string
  note: string
  onClose: () => void
  children?: ReactNode
}) {
  return (
    <div className="dialog">
      <Secret label={label} text={text} />
      <p className="drawer-reason">This is shown only once. {note}</p>
      {children}
      <div className="dialog-buttons">
        <Button onClick={onClose}>Done</Button>
      </div>
    </div>
  )
}
