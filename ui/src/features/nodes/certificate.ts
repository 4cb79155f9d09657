import { api, unwrap } from '../../api/client'

/** The certificate of a server that is not trusted yet. */
export interface PresentedCertificate {
  subject: string
  issuer: string
  until: string
  fingerprint: string
  /** Release of the server, or undefined if it requires a login for that. */
  release?: string
}

/** Groups a fingerprint by four digits, so that it is easier to compare. */
export function formatFingerprint(fingerprint: string): string {
  return fingerprint.replace(/(.{4})(?=.)/g, '$1 ')
}

/** The form fields of a new server. */
export interface ServerDraft {
  name: string
  address: string
  user: string
  password: string
  via: string
  site: string
  passthrough: boolean
}

/** Completes an address with https:// and the default port. It drops the page of a pasted one. */
export function addressOf(typed: string): string {
  const address = typed.trim().replace(/(?<![:/])[/?#].*$/, '')
  if (address === '') return ''
  const whole = address.includes('://') ? address : `https://${address}`
  return /:\d+$/.test(whole) ? whole : `${whole}:11401`
}

/** Converts the form fields to a request. */
export function bodyOf(draft: ServerDraft) {
  const { name, address, user, password, via, site, passthrough } = draft
  return {
    name: name.trim(),
    roles: ['sesam-server'],
    address: addressOf(address),
    user: user.trim(),
    password,
    ...(via && { via }),
    ...(site.trim() && { site: site.trim() }),
    ...(passthrough && { passthrough }),
  }
}

/** Fetches the certificate and release of a server without sending any credentials. */
export async function fetchCertificate(address: string): Promise<PresentedCertificate> {
  const shown = await unwrap(api.POST('/v1/nodes/probe', { body: { address: addressOf(address) } }))
  return {
    subject: shown.subject,
    issuer: shown.issuer,
    until: shown.not_after,
    fingerprint: shown.fingerprint,
    release: shown.release || undefined,
  }
}
