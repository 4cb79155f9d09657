import type { APIToken, JoinToken } from '../../api/types'

/** Returns the state of a token. */
export function tokenState(
  token: Pick<APIToken, 'revoked' | 'expires_at'> & Partial<Pick<JoinToken, 'uses' | 'used' | 'lasting'>>,
  now: number,
): string {
  if (token.revoked) return 'revoked'
  if (token.lasting) return 'good'
  if (token.expires_at && Date.parse(token.expires_at) <= now) return 'expired'
  if (token.uses !== undefined && (token.used ?? 0) >= token.uses) return 'spent'
  return 'good'
}

/** Returns when a token expires, or null if it never does. */
export function expiryOf(token: APIToken | JoinToken): string | null {
  return 'lasting' in token && token.lasting ? null : token.expires_at
}

/** Says how many nodes have joined with a token. */
export function usesText(token: JoinToken): string {
  return token.lasting ? String(token.used) : `${token.used} of ${token.uses}`
}
