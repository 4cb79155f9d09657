import { notifications } from '@mantine/notifications'

/** Shows the problems that the test of a receiver or mail server has found, until the user closes them. */
export function showWarnings(warnings: readonly string[] | undefined) {
  for (const message of warnings ?? []) {
    notifications.show({ title: 'Saved with a warning', message, color: 'yellow', withBorder: true, autoClose: false })
  }
}
