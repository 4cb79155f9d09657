import type { ComponentProps } from 'react'
import { api, unwrap } from '../../api/client'
import { RemoveDialog } from '../../components/dialog/RemoveDialog'
import { isRemote } from '../../components/sesam/origin'

type DialogProps = ComponentProps<typeof RemoveDialog>

/** Removes clients after a confirmation. It is open while there are any. */
export function RemoveClients({
  clients,
  ...handlers
}: { clients: DialogProps['objects'] } & Pick<DialogProps, 'onClose' | 'onDone'>) {
  return (
    <RemoveDialog
      singularNoun="client"
      objects={clients}
      remove={(client) => unwrap(api.DELETE('/v1/clients/{client}', { params: { path: { client } } }))}
      {...handlers}
    >
      {clients.some(isRemote) ? (
        <p>
          The client is removed from its server. If it has savesets, it is only retired, and its tasks are disabled.
        </p>
      ) : (
        <p>You can only remove a client that has no tasks and no backups.</p>
      )}
    </RemoveDialog>
  )
}
