/**
 * Drops the second click of a double click. It would land on whatever the first one has put under the pointer, such as
 * "Enable" in place of "Disable", or the button that answers a question.
 */
export function ignoreSecondClick(event: MouseEvent) {
  const isField = event.target instanceof Element && event.target.closest('input, textarea, label') !== null
  if (event.detail < 2 || isField) return

  event.preventDefault()
  event.stopPropagation()
}
