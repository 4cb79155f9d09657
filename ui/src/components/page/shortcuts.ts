import { useEffect, useRef } from 'react'

/** Id of the search field of a list, which the "/" key focuses. */
export const searchFieldId = 'filter-text'

/** One entry of the shortcut help. */
export interface Shortcut {
  keys: string[]
  description: string
}

/** The shortcuts shown in the help. */
export const shortcuts: Shortcut[] = [
  { keys: ['Ctrl', 'K'], description: 'Search everything or go to a page' },
  { keys: ['/'], description: 'Search this list' },
  { keys: ['↑', '↓'], description: 'Move through a list (also j and k)' },
  { keys: ['Enter'], description: 'Open the selected row' },
  { keys: ['Space'], description: 'Select or deselect the row (also x)' },
  { keys: ['Esc'], description: 'Close or clear the selection' },
  { keys: ['g', 'o'], description: 'Go to the overview' },
  { keys: ['g', 'n'], description: 'Go to nodes' },
  { keys: ['g', 'b'], description: 'Go to backups' },
  { keys: ['g', 'u'], description: 'Go to users' },
  { keys: ['?'], description: 'Show this help' },
]

/** Maximum time in ms between the two keys of a shortcut such as "g n". */
const maxKeyInterval = 1200

function isTextField(target: EventTarget | null): boolean {
  return target instanceof HTMLElement && (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName))
}

/** Runs actions for keys, or for two keys in a row such as "g n". Keys typed into text fields are ignored. */
export function useShortcuts(actions: Record<string, () => void>) {
  const latest = useRef(actions)
  latest.current = actions
  useEffect(() => {
    let previousKey = ''
    let previousKeyTime = 0
    const onKey = (event: KeyboardEvent) => {
      if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return
      const isCheckbox = event.target instanceof HTMLInputElement && event.target.type === 'checkbox'
      if (isTextField(event.target) && !isCheckbox) return
      // A busy page handles keys late, so the time at which they were pressed counts.
      const pair = event.timeStamp - previousKeyTime < maxKeyInterval ? `${previousKey} ${event.key}` : ''
      const action = latest.current[pair] ?? latest.current[event.key]
      previousKey = event.key
      previousKeyTime = event.timeStamp
      if (!action) return
      event.preventDefault()
      previousKey = ''
      action()
    }
    document.addEventListener('keydown', onKey)
    return () => document.removeEventListener('keydown', onKey)
  }, [])
}
