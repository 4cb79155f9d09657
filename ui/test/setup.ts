import '@testing-library/jest-dom/vitest'
import { afterEach } from 'vitest'

/** Adds browser features that the component library needs and jsdom lacks. */
async function addBrowserFeatures() {
  const { cleanup, configure } = await import('@testing-library/react')
  configure({ asyncUtilTimeout: 30_000 }) // whole pages take long on busy machines
  afterEach(cleanup)
  window.matchMedia = (query: string) =>
    ({
      matches: false,
      media: query,
      onchange: null,
      addEventListener: () => {},
      removeEventListener: () => {},
      addListener: () => {},
      removeListener: () => {},
      dispatchEvent: () => false,
    }) as MediaQueryList
  window.ResizeObserver = class implements ResizeObserver {
    observe() {}
    unobserve() {}
    disconnect() {}
  }
  Object.defineProperty(document, 'fonts', { value: new EventTarget(), configurable: true })
  Element.prototype.scrollIntoView = () => {}
  Element.prototype.scrollTo = () => {}
  window.scrollTo = () => {}
  // All elements have the size of a small window, so that virtual lists render rows.
  for (const [side, size] of Object.entries({
    offsetHeight: 600,
    clientHeight: 600,
    offsetWidth: 1200,
    clientWidth: 1200,
  })) {
    Object.defineProperty(HTMLElement.prototype, side, { get: () => size, configurable: true })
  }
}

if (typeof window !== 'undefined') await addBrowserFeatures()
