import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { localise, localText } from '../src/api/prose'

it.each([
  ['It failed at 2026-12-21 23:52 UTC: no route.', 'It failed at 22 Dec 2026, 00:52: no route.'],
  ['In summer: 2026-07-01 23:52:10 UTC', 'In summer: 2 Jul 2026, 01:52'],
  ['2026-12-21 08:00 UTC to 2026-12-21 09:30 UTC, or so', '21 Dec 2026, 09:00 to 21 Dec 2026, 10:30, or so'],
  ['offline (since 2026-12-21T23:52:00Z).', 'offline (since 22 Dec 2026, 00:52).'],
  ['It ran for more than 4h0m0s.', 'It ran for more than 4 hours.'],
])('“%s” reads “%s” in Berlin', (text, local) => expect(localText(text)).toBe(local))

it.each([
  'open /dumps/2026-12-21T23:52:00Z: denied',
  'open 2026-12-21T23:52:00Z.sql: denied',
  '"4h0m0s" is too long',
  'at 2026-13-45 99:99 UTC',
])('“%s” stays as it is', (text) => expect(localText(text)).toBe(text))

it('only sentences are converted', () => {
  const time = '2026-12-21T23:52:00Z'
  const unchanged = { since: time, command: `bcm backup list --from ${time}`, labels: { note: time }, window: '4h0m0s' }
  const page = { items: [{ ...structuredClone(unchanged), waits_for: { text: `since ${time}` } }] }

  localise(page)

  expect(page.items).toEqual([{ ...unchanged, waits_for: { text: 'since 22 Dec 2026, 00:52' } }])
})

it('no text of an alert keeps a time in UTC', () => {
  const texts = readFileSync('../api/testdata/alerts.txt', 'utf8')
    .split('\n')
    .filter((line) => /-\d\d [\d:]+ UTC/.test(line))

  expect(texts.length).toBeGreaterThan(3)
  expect(texts.map((text) => localText(text)).filter((text) => /-\d\d [\d:]+ UTC/.test(text))).toEqual([])
})
