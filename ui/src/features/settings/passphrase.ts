/** Minimum length of a passphrase, as in the command line. */
export const minPassphraseLength = 12

/** Returns why a repeated passphrase is not accepted, or undefined if it is. */
export function passphraseProblem(first: string, second: string): string | undefined {
  if ([...first].length < minPassphraseLength)
    return `Use at least ${minPassphraseLength} characters, for example several words.`
  if (first !== second) return 'The passphrases don’t match.'
  return undefined
}

/** A key pair for state copies, in the format of the API. */
export interface StateKey {
  recipient: string
  identity: string
  secret: string
}

/** Creates a key pair and encrypts its private key with the passphrase. The passphrase never leaves the browser. */
export async function makeKey(passphrase: string): Promise<StateKey> {
  const { Encrypter, generateX25519Identity, identityToRecipient } = await import('age-encryption')
  const secret = await generateX25519Identity()
  const sealer = new Encrypter()
  sealer.setPassphrase(passphrase.normalize('NFC'))
  const sealed = await sealer.encrypt(secret)
  return { recipient: await identityToRecipient(secret), identity: btoa(String.fromCharCode(...sealed)), secret }
}

/** Builds the request for a recovery kit. The proof shows that the sender has the private key. */
export async function kitBody({ recipient, identity, secret }: StateKey) {
  const bytes = (text: string) => new TextEncoder().encode(text)
  const key = await crypto.subtle.importKey('raw', bytes(secret), { name: 'HMAC', hash: 'SHA-256' }, false, ['sign'])
  const proof = await crypto.subtle.sign('HMAC', key, bytes('bcm recovery kit'))
  return { recipient, identity, proof: btoa(String.fromCharCode(...new Uint8Array(proof))) }
}
