import { api, unwrap } from '../../api/client'
import { allPages } from '../../api/list'
import { useDisabledReason } from '../../api/session'
import { Action } from '../../components/page/Action'
import { notifySuccess } from '../../components/page/notify'

/** Revokes the newest token first, so that the alert stays if a request fails. */
async function revokeTokensOf(client: string) {
  const tokens = await allPages((page) =>
    unwrap(api.GET('/v1/join-tokens', { params: { query: { ...page, sort: '-expires_at' } } })),
  )
  for (const { id } of tokens.filter((token) => token.client === client)) {
    await unwrap(api.DELETE('/v1/join-tokens/{token}', { params: { path: { token: id } } }))
  }

  notifySuccess(`The enrolment is cancelled, so ${client} won't back itself up.`)
}

/** Gives up a machine that has not joined. None of its commands works afterwards. */
export function CancelEnrolment({ client }: { client: string }) {
  const reason = useDisabledReason('tokens:write')
  return (
    <Action send={() => revokeTokensOf(client)} disabledReason={reason}>
      Cancel enrolment
    </Action>
  )
}
