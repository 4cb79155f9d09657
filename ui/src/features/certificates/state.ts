import type { Certificate } from '../../api/types'

/** Remaining share of the lifetime at which a certificate counts as expiring soon. Nodes renew theirs much earlier. */
const expiringShare = 0.2

/** Returns the state of a certificate. An expired one counts as replaced if the node has a newer one. */
export function certificateState(
  certificate: Pick<Certificate, 'revoked_at' | 'not_before' | 'not_after' | 'current' | 'status'>,
  now: number,
): string {
  const left = Date.parse(certificate.not_after) - now
  if (certificate.revoked_at) return 'revoked'
  if (['failed', 'installing', 'missing', 'untrusted', 'unknown'].includes(certificate.status))
    return certificate.status
  if (left <= 0) return certificate.current ? 'ended' : 'replaced'
  if (!certificate.current) return 'replaced'
  return left < expiringShare * (Date.parse(certificate.not_after) - Date.parse(certificate.not_before))
    ? 'ends'
    : 'valid'
}
