import { apiDuration, parseDuration } from '../../text/durations'
import { count } from '../../text/format'
import { labelsOf, lines } from '../../text/lines'

/** Returns what is wrong with the text of a field, in the user's words. */
export type Check = (text: string) => string | undefined

/** Lets a field be empty. */
export const optional =
  (check: Check): Check =>
  (text) =>
    text.trim() === '' ? undefined : check(text)

export function wholeNumber(min: number, max = 1_000_000): Check {
  return (text) => {
    const isInRange = /^-?\d+$/.test(text.trim()) && Number(text) >= min && Number(text) <= max
    return isInRange ? undefined : `Enter a whole number from ${count(min)} to ${count(max)}`
  }
}

export const aDuration: Check = (text) =>
  text.trim() === '0' || parseDuration(apiDuration(text)) !== undefined
    ? undefined
    : 'Enter a duration such as 7d, 36h or 90m'

export const labelPairs: Check = (text) => {
  const wrong = lines(text).find((line) => line.indexOf('=') < 1)
  if (wrong) return `Write “${wrong}” as name=value`

  return Object.keys(labelsOf(text)).length < lines(text).length ? 'Give each label only one value' : undefined
}

export const labelNames: Check = (text) =>
  text.includes('=') ? 'Enter only the names, without = and a value' : undefined

export const webAddress: Check = (text) => {
  const isValid = /^https?:\/\/\S+$/i.test(text.trim()) && URL.canParse(text)
  return isValid ? undefined : 'Enter an address that begins with https://'
}

export const mailAddress: Check = (text) =>
  /^[^\s@]+@[^\s@]+$/.test(text.trim()) ? undefined : 'Enter an address such as ada@example.org'
