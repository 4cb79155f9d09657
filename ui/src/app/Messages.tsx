import { useMediaQuery } from '@mantine/hooks'
import { Notifications } from '@mantine/notifications'

/** Shows messages away from the buttons: drawers are at the right, and a phone has its buttons at the bottom. */
export function Messages() {
  const isNarrow = useMediaQuery('(max-width: 820px)')
  return <Notifications position={isNarrow ? 'top-center' : 'bottom-left'} containerWidth={isNarrow ? 440 : 340} />
}
