import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Client } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Action } from '../../components/page/Action'

/** Retires a client of a SEP sesam server, or ends that. The cluster's own clients have this in their form. */
export function RetireButton({ client }: { client: Client }) {
  const cannotWrite = useDisabledReason('data:write')
  const [opened, setOpened] = useState(false)
  const retired = !client.retired
  const verb = retired ? 'Retire' : 'Reactivate'

  const confirm = async () => {
    await unwrap(api.PATCH('/v1/clients/{client}', { params: { path: { client: client.id } }, body: { retired } }))
  }

  return (
    <>
      <Action onClick={() => setOpened(true)} disabledReason={cannotWrite}>
        {verb}…
      </Action>
      <ConfirmTyped
        opened={opened}
        onClose={() => setOpened(false)}
        title={`${verb} ${client.name}?`}
        confirmLabel={verb}
        onConfirm={confirm}
      >
        <p>
          The cluster {retired ? 'no longer' : 'again'} expects backups of this client. Nothing changes on{' '}
          {client.origin}.
        </p>
      </ConfirmTyped>
    </>
  )
}
