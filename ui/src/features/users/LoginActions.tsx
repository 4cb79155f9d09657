import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { User } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Action } from '../../components/page/Action'
import { capitalise, dateTime } from '../../text/format'

/** Says how a user logs in. */
export function loginFacts(user: User): [string, string][] {
  const rows: [string, string | undefined][] = [
    ['Provider', user.provider],
    ['Suspended', user.suspended && capitalise(user.suspended)],
    ['Last confirmed', user.confirmed_at && dateTime(user.confirmed_at)],
    ['Second factors', user.factors?.toString()],
    ['Created tokens for', user.tokens_for?.join(', ')],
  ]
  return rows.filter((row): row is [string, string] => Boolean(row[1]))
}

/** Removes the second factors of a user who has lost them. */
export function ResetFactors({ user }: { user: User }) {
  const cannotWrite = useDisabledReason('users:write')
  const [opened, setOpened] = useState(false)
  if (!user.factors) return null

  return (
    <>
      <Action onClick={() => setOpened(true)} disabledReason={cannotWrite}>
        Reset factors…
      </Action>
      <ConfirmTyped
        opened={opened}
        onClose={() => setOpened(false)}
        title={`Remove the second factors of ${user.name}?`}
        confirmLabel="Remove"
        onConfirm={async () => {
          await unwrap(api.DELETE('/v1/users/{user}/factors', { params: { path: { user: user.id } } }))
        }}
      >
        <p>Their password is then enough to log in. Make sure that they have asked for this themselves.</p>
      </ConfirmTyped>
    </>
  )
}
