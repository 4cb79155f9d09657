import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Certificate } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Action } from '../../components/page/Action'
import { notifySuccess } from '../../components/page/notify'
import { allServers } from './draft'

/** Leaves the certificate of a port to its server. Shows nothing if the cluster wants no certificate there. */
export function Release({ certificate, onReleased }: { certificate: Certificate; onReleased: () => void }) {
  const [opened, setOpened] = useState(false)
  const cannotWrite = useDisabledReason('certificates:write')
  const { node, port, shared, observed, servers } = certificate
  const isWanted = shared ? node === allServers : !observed || servers?.[0]?.wanted
  if (!port || !isWanted) return null

  const target = shared ? 'later servers' : node
  const release = async () => {
    await unwrap(api.POST('/v1/certificates/release', { body: { node, port } }))
    notifySuccess(`The cluster no longer installs the certificate of ${target}.`)
    onReleased()
  }
  return (
    <>
      <Action variant="default" onClick={() => setOpened(true)} disabledReason={cannotWrite}>
        Release…
      </Action>
      <ConfirmTyped
        opened={opened}
        onClose={() => setOpened(false)}
        title={`Stop installing the certificate of ${target}?`}
        phrase={undefined}
        confirmLabel="Release"
        onConfirm={release}
      >
        <p>
          {shared
            ? 'The present servers keep it. Servers that are added later don’t get it.'
            : 'The cluster drops the key and only watches the port. Nothing changes on the server.'}
        </p>
      </ConfirmTyped>
    </>
  )
}
