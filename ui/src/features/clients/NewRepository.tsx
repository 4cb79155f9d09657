import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Client } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Action } from '../../components/page/Action'

/** Button that gives a client a new repository, after a confirmation. */
export function NewRepository({ client }: { client: Client }) {
  const cannotWrite = useDisabledReason('data:write')
  const [opened, setOpened] = useState(false)

  const confirm = async () => {
    const params = { path: { client: client.id } }
    await unwrap(api.PATCH('/v1/clients/{client}', { params, body: { new_repository: true } }))
  }

  return (
    <>
      <Action variant="subtle" onClick={() => setOpened(true)} disabledReason={cannotWrite}>
        New repository…
      </Action>
      <ConfirmTyped
        opened={opened}
        onClose={() => setOpened(false)}
        title={`Give ${client.name} a new repository`}
        confirmLabel="Create repository"
        onConfirm={confirm}
      >
        New backups go to a new, empty repository, so the next one stores all files again. The earlier backups stay in
        the present repository and can still be restored. Nothing is deleted.
      </ConfirmTyped>
    </>
  )
}
