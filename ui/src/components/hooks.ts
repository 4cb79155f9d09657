import { useMediaQuery } from '@mantine/hooks'
import { useEffect, useState, useSyncExternalStore } from 'react'

/** Whether the window is as narrow as on a phone, or as on a laptop at 200 % zoom. */
export function useNarrow(): boolean {
  return useMediaQuery('(max-width: 820px)', undefined, { getInitialValueInEffect: false }) ?? false
}

/** Returns true once the condition has been true for ms milliseconds. */
export function useDelayed(condition: boolean, ms: number): boolean {
  const [elapsed, setLate] = useState(false)
  useEffect(() => {
    if (!condition) return setLate(false)
    const timer = setTimeout(() => setLate(true), ms)
    return () => clearTimeout(timer)
  }, [condition, ms])
  return condition && elapsed
}

/** One timer for all relative times in this tab. */
class Clock {
  private now = Date.now()
  private readonly listeners = new Set<() => void>()
  private timer: ReturnType<typeof setInterval> | undefined

  readonly subscribe = (listener: () => void) => {
    this.listeners.add(listener)
    if (!this.timer) this.now = Date.now() // it stood still
    this.timer ??= setInterval(() => this.tick(), 1000)
    return () => {
      this.listeners.delete(listener)
      if (this.listeners.size > 0) return
      clearInterval(this.timer)
      this.timer = undefined
    }
  }

  readonly read = () => this.now

  private tick() {
    this.now = Date.now()
    this.listeners.forEach((listener) => listener())
  }
}

const sharedClock = new Clock()

/** Returns the current time, updated every second. */
export function useNow(): number {
  return useSyncExternalStore(sharedClock.subscribe, sharedClock.read)
}
