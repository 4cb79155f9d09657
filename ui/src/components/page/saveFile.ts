import { csvOf } from '../../text/csv'

/** Downloads a URL to a file named after the current time. */
export function saveFile(address: string, ending: string) {
  const link = document.createElement('a')
  link.href = address
  link.download = `bcm-${new Date().toISOString().slice(0, 19).replaceAll(':', '')}.${ending}`
  link.click()
}

/** Saves objects as CSV. The byte-order mark tells spreadsheets that it is UTF-8. */
export function saveCsv(objects: object[]) {
  const address = URL.createObjectURL(new Blob(['\uFEFF', csvOf(objects)], { type: 'text/csv' }))
  saveFile(address, 'csv')
  setTimeout(() => URL.revokeObjectURL(address), 60_000) // the browser reads it later
}
