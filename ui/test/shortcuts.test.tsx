// @vitest-environment jsdom
import { createEvent, fireEvent, renderHook } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { useShortcuts } from '../src/components/page/shortcuts'

function press(key: string, pressedAt: number) {
  const event = createEvent.keyDown(document.body, { key })
  Object.defineProperty(event, 'timeStamp', { value: pressedAt })
  fireEvent(document.body, event)
}

afterEach(() => vi.useRealTimers())

it.each([
  { name: 'two quick keys count, also if the page is busy between them', pause: 100, calls: 1 },
  { name: 'two keys with a long pause don’t count', pause: 3000, calls: 0 },
])('$name', ({ pause, calls }) => {
  vi.useFakeTimers()
  const action = vi.fn()
  renderHook(() => useShortcuts({ 'g u': action }))

  press('g', 5000)
  vi.advanceTimersByTime(3000)
  press('u', 5000 + pause)

  expect(action).toHaveBeenCalledTimes(calls)
})
