import { Button, type ButtonProps, Tooltip } from '@mantine/core'
import { type ReactNode } from 'react'
import { lacksRight } from '../../api/rights'
import { type Act, useSend } from '../change/useSend'
import { notifyProblem } from './notify'

/** What a button does: it sends a change at once, or it only opens something. */
export type Purpose = { send: Act; onClick?: undefined } | { onClick: () => void; send?: undefined }

interface Props extends ButtonProps {
  children: ReactNode
  /** Why the action is not available. Disables the button and is shown as its tooltip. */
  disabledReason?: string
}

/** Returns the click handler of a button, and whether its change is being sent. */
export function usePurpose(
  { send: act, onClick }: Partial<Pick<Purpose, 'send' | 'onClick'>>,
  disabledReason?: string,
) {
  const { busy, send } = useSend(notifyProblem)
  const click = () => {
    if (disabledReason !== undefined) return
    if (act) void send(act)
    else onClick?.()
  }

  return { busy, click }
}

/** A button that explains why it is disabled. Users without the right for it don't see it. */
export function Action({ disabledReason, onClick, send, children, ...rest }: Props & Purpose) {
  const { busy, click } = usePurpose({ send, onClick }, disabledReason)
  if (lacksRight(disabledReason)) return null

  // A disabled button would lose the keyboard's focus.
  const isBlocked = disabledReason !== undefined || busy
  const button = (
    <Button
      variant="default"
      {...rest}
      data-disabled={isBlocked || undefined}
      aria-disabled={isBlocked}
      aria-busy={busy}
      onClick={click}
    >
      {children}
    </Button>
  )
  return disabledReason === undefined ? button : <Tooltip label={disabledReason}>{button}</Tooltip>
}
