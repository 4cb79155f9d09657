/** Downloads a URL to a file named after the current time. */
export function saveFile(address: string, ending: string) {
  const link = document.createElement('a')
  link.href = address
  link.download = `bcm-${new Date().toISOString().slice(0, 19).replaceAll(':', '')}.${ending}`
  link.click()
}
