import { Button, type ButtonProps, Tooltip } from '@mantine/core'
import type { ReactNode } from 'react'

interface Props extends ButtonProps {
  children: ReactNode
  onClick: () => void
  /** Why the action is not available. Disables the button and is shown as its tooltip. */
  disabledReason?: string
}

/** A button that stays visible when it is disabled, and explains why. */
export function Action({ disabledReason, onClick, children, ...rest }: Props) {
  const button = (
    <Button
      variant="default"
      {...rest}
      data-disabled={disabledReason !== undefined || undefined}
      aria-disabled={disabledReason !== undefined}
      onClick={() => disabledReason === undefined && onClick()}
    >
      {children}
    </Button>
  )
  return disabledReason === undefined ? button : <Tooltip label={disabledReason}>{button}</Tooltip>
}
