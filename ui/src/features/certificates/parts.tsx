import { Button } from '@mantine/core'
import type { Certificate } from '../../api/types'
import { useNow } from '../../components/hooks'
import { portNames } from '../../components/nodes/PortCertificate'
import { roleList } from '../../components/nodes/roles'
import { CopyText } from '../../components/page/CopyText'
import { StateBadge } from '../../components/status/StateBadge'
import { certificateStates, lookOf } from '../../components/status/states'
import { allServers } from './draft'
import { certificateState } from './state'

/** Shows whether a certificate is valid now. */
export function State({ certificate }: { certificate: Certificate }) {
  const now = useNow()
  return <StateBadge look={lookOf(certificateStates, certificateState(certificate, now))} />
}

/** Returns the purpose of a certificate. */
export function purposeOf(c: Certificate): string {
  if (c.kind !== 'https') return roleList(c.roles)
  if (c.directory) return 'HTTPS, external authority'
  const port = portNames[c.port ?? ''] ?? 'HTTPS'
  if (c.observed) return `${port}, the server’s own`
  return `${port}, ${c.imported ? 'imported' : 'issued by the cluster'}`
}

/** Returns the node or the servers that a certificate is for. */
export function holderOf(c: Certificate): string {
  return c.node === allServers ? 'All servers' : c.node
}

/** Shows a certificate in PEM format, with buttons to copy and download it. */
export function Pem({ name, text }: { name: string; text: string }) {
  return (
    <>
      <div className="drawer-actions">
        <CopyText text={text} />
        <Button
          variant="default"
          component="a"
          href={`data:application/x-pem-file,${encodeURIComponent(text)}`}
          download={name}
        >
          Download
        </Button>
      </div>
      <pre role="region" className="pem" tabIndex={0} aria-label={name}>
        {text}
      </pre>
    </>
  )
}
