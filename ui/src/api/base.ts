/** Returns the path below which a reverse proxy serves the console, such as /backup, or an empty string. */
function findBase(): string {
  if (typeof document === 'undefined') return ''
  const content = document.querySelector<HTMLMetaElement>('meta[name="bcm-base"]')?.content ?? ''
  return content.startsWith('/') ? content.replace(/\/+$/, '') : '' // the development server leaves "./"
}

export const base = findBase()

/**
 * Returns the public path of a path of the API or the console, for everything that bypasses the router
 * and the API client.
 */
export function publicPath(path: string): string {
  return base + path
}
