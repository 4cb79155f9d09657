import { Button, type ButtonProps, Tooltip } from '@mantine/core'
import type { ReactNode } from 'react'
import { lacksRight } from '../../api/session'

interface Props extends ButtonProps {
  children: ReactNode
  onClick: () => void
  /** Why the action is not available. Disables the button and is shown as its tooltip. */
  disabledReason?: string
}

/** A button that explains why it is disabled. Users without the right for it don't see it. */
export function Action({ disabledReason, onClick, children, ...rest }: Props) {
  if (lacksRight(disabledReason)) return null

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
