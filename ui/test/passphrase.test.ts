import { describe, expect, it } from 'vitest'
import type { Alert } from '../src/api/types'
import { attention } from '../src/features/overview/attention'
import { kitBody, makeKey, passphraseProblem } from '../src/features/settings/passphrase'

describe('passphrase for state copies', () => {
  it('must be long and repeated correctly', () => {
    expect(passphraseProblem('short', 'short')).toContain('12 characters')
    expect(passphraseProblem('four words make sense', 'four words make')).toContain('match')
    expect(passphraseProblem('four words make sense', 'four words make sense')).toBeUndefined()
  })
  it('encrypts a new key', async () => {
    const key = await makeKey('four words make sense')
    expect(key.recipient).toMatch(/^age1/)
    expect(key.secret).toMatch(/^AGE-SECRET-KEY-1/)
    expect(atob(key.identity)).toMatch(/^age-encryption.org\/v1\n-> scrypt /)
  })
})

describe('recovery kit', () => {
  it('is requested with a proof instead of the private key', async () => {
    const key = { recipient: 'age1x', identity: 'c2VhbGVk', secret: 'AGE-SECRET-KEY-1TEST' }
    const proof = 'WQoYUOv6MJmQ5cVbUfx9wQAHoccNfp0mo3KBM/+jNLU='
    expect(await kitBody(key)).toEqual({ recipient: 'age1x', identity: 'c2VhbGVk', proof })
  })
})

describe('notice', () => {
  it('is listed after warnings', () => {
    const alert = (severity: string, kind: string) =>
      ({
        severity,
        kind,
        object: { kind: 'cluster', id: 'c', name: '' },
        since: null,
        harm: kind,
        next_step: '',
        id: kind,
      }) as Alert
    const things = attention({ alerts: [alert('notice', 'a hint'), alert('warning', 'a warning')], failed: undefined })
    expect(things.map((thing) => thing.severity)).toEqual(['warn', 'info'])
  })
})
