import { useLayoutEffect, useRef } from 'react'

interface Closable {
  close: () => void
}

/** The open dialogs and drawers, in the order in which they were opened. */
const closables: Closable[] = []

function onKey(event: KeyboardEvent) {
  if (event.key !== 'Escape' || event.isComposing) return
  // The component library marks fields whose list is open. The first Esc closes only the list.
  if (event.target instanceof Element && event.target.getAttribute('data-mantine-stop-propagation') === 'true') return
  event.stopPropagation()
  closables.at(-1)?.close()
}

/** Closes something with Esc while it is open, but only if nothing was opened after it. */
export function useEscape(open: boolean, close: () => void) {
  const latest = useRef(close)
  latest.current = close

  // An ordinary effect runs some time after the screen has changed. Until then, Esc would reach a closed dialog.
  useLayoutEffect(() => {
    if (!open) return
    const entry = { close: () => latest.current() }
    if (closables.push(entry) === 1) window.addEventListener('keydown', onKey, { capture: true })
    return () => {
      closables.splice(closables.indexOf(entry), 1)
      if (closables.length === 0) window.removeEventListener('keydown', onKey, { capture: true })
    }
  }, [open])
}
