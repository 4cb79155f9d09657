import { afterEach, expect, it, vi } from 'vitest'
import { presentPasskey } from '../src/features/auth/passkey'

afterEach(() => vi.unstubAllGlobals())

it('names the address and the certificate when the browser refuses a passkey', async () => {
  vi.stubGlobal('PublicKeyCredential', { parseRequestOptionsFromJSON: (options: object) => options })
  vi.stubGlobal('navigator', { credentials: { get: () => Promise.reject(new Error('Not allowed.')) } })

  await expect(presentPasskey({})).rejects.toThrow(/^Not allowed.*addresses.*certificate that the browser trusts/)
})
