import { useMutation, useQueryClient } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import { Action } from '../../components/page/Action'
import { notifyError, notifySuccess } from '../../components/page/notify'

/** Revokes the newest token first, so that the alert stays if a request fails. */
async function revokeTokensOf(client: string, next?: string): Promise<void> {
  const query = { sort: '-expires_at', limit: 200, next }
  const page = await unwrap(api.GET('/v1/join-tokens', { params: { query } }))
  for (const { id } of page.items.filter((token) => token.client === client)) {
    await unwrap(api.DELETE('/v1/join-tokens/{token}', { params: { path: { token: id } } }))
  }

  if (page.next) await revokeTokensOf(client, page.next)
}

/** Gives up a machine that has not joined. None of its commands works afterwards. */
export function CancelEnrolment({ client }: { client: string }) {
  const queries = useQueryClient()
  const reason = useDisabledReason('tokens:write')
  const cancel = useMutation({
    mutationFn: () => revokeTokensOf(client),
    onSuccess: () => {
      notifySuccess(`The enrolment is cancelled, so ${client} won't back itself up.`)
      return queries.invalidateQueries({ queryKey: keys.all('alerts') })
    },
    onError: (thrown) => notifyError('The enrolment was not cancelled', thrown),
  })
  return (
    <Action loading={cancel.isPending} onClick={() => cancel.mutate()} disabledReason={reason}>
      Cancel enrolment
    </Action>
  )
}
