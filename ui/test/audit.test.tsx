// @vitest-environment jsdom
import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { actionName, actionNames } from '../src/components/access/actionNames'
import { resultLook } from '../src/features/audit/columns'

describe('the result of an event', () => {
  it.each([
    ['unauthorized', 'Refused', 'red'],
    ['denied', 'Denied', 'red'],
    ['not_found', 'Not found', 'red'],
    ['ok', 'Done', 'green'],
  ])('%s is “%s”', (result, word, tone) => expect(resultLook({ result })).toMatchObject({ word, tone }))
})

/** Returns the kinds of all commands, from the lists of stored formats that the tests of the state keep up to date. */
function commandKinds(): string[] {
  const versions = readdirSync('../testdata').filter((name) => /^\d+$/.test(name))
  const lists = versions.map((version) => readFileSync(`../testdata/${version}/fields.txt`, 'utf8'))

  return [...lists.join('\n').matchAll(/^command (\S+)/gm)].map(([, kind]) => kind!)
}

describe('the names of actions', () => {
  it('cover exactly the commands of the cluster', () => {
    const withoutFields = ['clock.tick', 'clock.unskip']
    const reads = ['backup.browse', 'backup.search', 'gossip.read', 'snapshot.save']
    const withoutCommand = ['cluster.recover', 'request.refuse', 'storage.give-up', ...reads]
    const actions = new Set([...commandKinds(), ...withoutFields, ...withoutCommand])

    expect(Object.keys(actionNames)).toEqual([...actions].sort())
  })

  it('differ from each other', () => {
    const names = Object.values(actionNames)

    expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual([])
  })

  it.each([
    ['mail.set', 'Mail server set'],
    ['cluster.transfer', 'Leadership transferred'],
    ['future.stop', 'future.stop'],
    ['constructor', 'constructor'],
  ])('show %s as “%s”', (action, name) => expect(actionName(action)).toBe(name))
})
