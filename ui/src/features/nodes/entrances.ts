import type { Entrance, Way } from '../../api/types'

/** Formats the ports of a server for editing: "18401, 11000:11000". */
export function portsText(entrances: Entrance[]): string {
  return entrances.map(({ listen, to }) => (to ? `${listen}:${to}` : `${listen}`)).join(', ')
}

/** Parses ports. Returns undefined if the text is invalid. */
export function portsOf(text: string): Entrance[] | undefined {
  const words = text.split(/[\s,]+/).filter((word) => word !== '')
  if (!words.every((word) => /^\d{1,5}(:\d{1,5})?$/.test(word))) return undefined
  return words.map((word) => {
    const [listen, to] = word.split(':').map(Number)
    return to ? { listen: listen!, to } : { listen: listen! }
  })
}

/** Returns the display name of a client connection. */
export function connectionText(way: Way, entrances: Entrance[]): string {
  switch (way.way) {
    case 'passthrough':
      return 'Base URL'
    case 'sni':
      return 'By server name'
    case 'data':
      return `Data, port ${entrances.find(({ listen }) => listen === way.listen)?.to ?? way.listen}`
    default:
      return `Port ${way.listen}`
  }
}
