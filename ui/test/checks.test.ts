// @vitest-environment jsdom
import { expect, it } from 'vitest'
import { aDuration, labelNames, labelPairs, optional, webAddress, wholeNumber } from '../src/components/form/checks'
import { findSections } from '../src/features/manual/sections'
import { addressOf } from '../src/features/nodes/certificate'
import { headline } from '../src/features/overview/headline'

it.each([
  [
    'a number',
    optional(wholeNumber(1, 31)),
    ['', '1', ' 31 '],
    ['0', '32', '1, 15', '3x', '0.5', '1e1', '0x1', 'high'],
  ],
  ['a duration', aDuration, ['0', '7d', '7 days', '1h 30m', '1.5h'], ['', '7', '1 5m', '1 .5h', '-1h', 'soon']],
  ['labels', labelPairs, ['', 'team=sales', 'a=1\nb='], ['team: sales', '=sales', 'a=1\na=2']],
  ['names of labels', labelNames, ['team\nrack'], ['team=sales']],
  [
    'an address',
    webAddress,
    ['https://s3.example.org ', 'http://nas:9000'],
    ['not an address', 'nas:9000', 'https://'],
  ],
])('a field for %s refuses what it would have to guess at', (_, check, valid, invalid) => {
  expect(valid.filter((text) => check(text))).toEqual([])
  expect(invalid.filter((text) => !check(text))).toEqual([])
})

it.each([
  ['https://sesam:11401/sep/ui/', 'https://sesam:11401'],
  [' sesam/sep/ui/#/login ', 'https://sesam:11401'],
  ['https://[::1]:8443/?a=b', 'https://[::1]:8443'],
])('the pasted address %s of a server becomes %s', (typed, want) => {
  expect(addressOf(typed)).toBe(want)
})

it('the overview names a failure in the sentence about protection', () => {
  expect(headline(1, 0, 1, 1)).toBe('Your client is protected, but its last backup has failed')
})

it('the search of the manual prefers titles', () => {
  const section = (title: string, text: string) => ({ page: 'restores', pageTitle: '', id: '', title, text })
  const all = [section('Bin', 'undo a restore'), section('Undo', 'undo a restore'), section('Other', 'undo')]

  expect(findSections(all, 'Undo restore').map(({ title }) => title)).toEqual(['Undo', 'Bin'])
})
