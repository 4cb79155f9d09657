/** WebAuthn's options and answers, in the JSON forms that the API uses. */
type Json = Record<string, unknown>

/** Browsers say little about why a passkey fails, so this adds the usual causes. */
function explain(thrown: unknown): never {
  throw new Error(
    `${thrown instanceof Error ? thrown.message : thrown} Passkeys need one of the console’s addresses from the ` +
      'settings, and a certificate that the browser trusts without a warning.',
  )
}

async function answer(ask: () => Promise<Credential | null>): Promise<Json> {
  try {
    return ((await ask()) as PublicKeyCredential).toJSON() as unknown as Json
  } catch (thrown) {
    explain(thrown)
  }
}

export function createPasskey(options: Json): Promise<Json> {
  const json = options as unknown as PublicKeyCredentialCreationOptionsJSON
  return answer(() =>
    navigator.credentials.create({ publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(json) }),
  )
}

export function presentPasskey(options: Json): Promise<Json> {
  const json = options as unknown as PublicKeyCredentialRequestOptionsJSON
  return answer(() => navigator.credentials.get({ publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(json) }))
}
