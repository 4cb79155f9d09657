import { useNavigate } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { useDisabledReason } from '../../api/session'
import type { Node } from '../../api/types'
import { PortCertificate, portNames } from '../../components/nodes/PortCertificate'
import { Action } from '../../components/page/Action'
import { Details } from '../../components/page/Details'
import { newObject } from '../../components/page/search'
import { CertificateDialog } from './CertificateDialog'
import { TrustSettings } from './TrustSettings'

/** Shows the certificates of a server's ports, and how the cluster trusts the server. */
export function ServerCertificates({ node }: { node: Node }) {
  const navigate = useNavigate()
  const [dialog, setDialog] = useState<'compare' | 'settings'>()
  const cannotChange = useDisabledReason('nodes:write')
  const cannotInstall = useDisabledReason('certificates:write')
  const { server } = node
  if (!server) return null

  const disabled = node.status === 'disabled' ? 'The server is disabled.' : undefined
  const noAgent = server.via ? undefined : 'The server must be connected through an agent on its host.'
  const close = () => setDialog(undefined)
  const ports = (server.certificates ?? []).map((port): [string, ReactNode] => [
    portNames[port.port] ?? port.port,
    <PortCertificate key={port.port} port={port} />,
  ])
  return (
    <div className="dialog">
      <Details rows={[...ports, ['Trusted by', server.trusted_issuers?.join('; ') ?? 'its fingerprint']]} />
      <div className="drawer-actions">
        <Action
          variant="default"
          onClick={() => void navigate({ to: '/certificates', search: { node: [node.name], edit: newObject } })}
          disabledReason={cannotInstall ?? disabled ?? noAgent}
        >
          Install…
        </Action>
        <Action variant="default" onClick={() => setDialog('compare')} disabledReason={cannotChange ?? disabled}>
          Check certificate…
        </Action>
        <Action variant="default" onClick={() => setDialog('settings')} disabledReason={cannotChange}>
          CA and data port…
        </Action>
      </div>
      <CertificateDialog node={dialog === 'compare' ? node : undefined} onClose={close} />
      <TrustSettings node={node} opened={dialog === 'settings'} onClose={close} />
    </div>
  )
}
