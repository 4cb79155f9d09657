/** Whether the list grants a right. The entry "*" grants all rights. */
export function hasRight(rights: string[], right: string): boolean {
  return rights.includes('*') || rights.includes(right)
}

const missingRight = 'You need the right'

export function missingRightText(right: string): string {
  return `${missingRight} ${right}.`
}

/** Whether a reason of useDisabledReason will last. Buttons are then hidden instead of being disabled. */
export function lacksRight(reason: string | undefined): boolean {
  return reason?.startsWith(missingRight) ?? false
}
