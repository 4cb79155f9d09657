import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { type ReactNode } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Certificate } from '../../api/types'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { PortCertificate } from '../../components/nodes/PortCertificate'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { notifySuccess } from '../../components/page/notify'
import { dateTime } from '../../text/format'
import { holderOf, Pem, purposeOf, State } from './parts'
import { Release } from './Release'

interface DrawerProps {
  certificate: string
  onClose: () => void
  onRevoke: (c: Certificate) => void
  /** Called with the id of the new certificate. */
  onRotated: (certificate: string) => void
}

/** Returns the node of a certificate, or its servers with their states. */
function holders({ node, shared, servers, left_out }: Certificate): [string, ReactNode][] {
  const rows = (servers ?? []).map((port): [string, ReactNode] => [
    `On ${port.server}`,
    <PortCertificate key={port.server} port={port} />,
  ])
  if (left_out) rows.push(['Left out', left_out.join(', ')])
  if (shared) return rows
  const link = (
    <Link to="/nodes" search={{ node }} className="plain-link">
      {node}
    </Link>
  )
  return [['Node', link], ...rows]
}

/** Returns the details of a certificate. */
function facts(data: Certificate): [string, ReactNode][] {
  return [
    ...holders(data),
    ['Purpose', purposeOf(data)],
    ...(data.directory ? [['Issued by', data.directory] as [string, ReactNode]] : []),
    ...(data.error
      ? [
          [
            'Installation failed',
            <span key="error" className="drawer-reason">
              {data.error}
            </span>,
          ] as [string, ReactNode],
        ]
      : []),
    ...(data.warning
      ? [
          [
            'Warning',
            <span key="warning" className="drawer-reason">
              {data.warning}
            </span>,
          ] as [string, ReactNode],
        ]
      : []),
    ['Valid from', dateTime(data.not_before)],
    ['Valid until', dateTime(data.not_after)],
    ['In use', inUseText(data)],
    ...(data.kind === 'https' && data.renew_at
      ? [['Next renewal', dateTime(data.renew_at)] as [string, ReactNode]]
      : []),
    ...(data.fingerprint
      ? [['SHA-256', <Code key="fingerprint">{data.fingerprint}</Code>] as [string, ReactNode]]
      : []),
    ...(data.revoked_at ? [['Revoked', dateTime(data.revoked_at)] as [string, ReactNode]] : []),
    [data.kind === 'https' ? 'ID' : 'Serial', <Code key="id">{data.id}</Code>],
  ]
}

/** Drawer with the details of one certificate. */
export function CertificateDrawer({ certificate, onClose, onRevoke, onRotated }: DrawerProps) {
  const query = useQuery({
    queryKey: keys.one('certificates', certificate),
    queryFn: () => unwrap(api.GET('/v1/certificates/{certificate}', { params: { path: { certificate } } })),
    enabled: certificate !== '',
  })
  const cannotWrite = useDisabledReason('certificates:write')
  return (
    <DetailsDrawer
      name={certificate}
      query={query}
      size={560}
      onClose={onClose}
      title={(data) =>
        data && (
          <>
            {holderOf(data)} <State certificate={data} />
          </>
        )
      }
    >
      {(data) => (
        <div className="drawer">
          <div className="drawer-actions">
            {data.kind === 'https' ? (
              <Rotate certificate={data} onRotated={onRotated} disabledReason={cannotWrite} />
            ) : (
              <Action
                variant="subtle"
                color="danger"
                onClick={() => onRevoke(data)}
                disabledReason={data.revoked_at ? 'Already revoked.' : cannotWrite}
              >
                Revoke…
              </Action>
            )}
            <Release certificate={data} onReleased={onClose} />
          </div>
          <Details rows={facts(data)} />
          <Pem name={`${holderOf(data)}.pem`} text={data.pem} />
        </div>
      )}
    </DetailsDrawer>
  )
}

function inUseText(c: Certificate): string {
  if (c.kind !== 'https') return c.current ? 'yes' : 'no, the node has a newer one'
  if (c.shared) return `on ${c.servers?.filter((port) => port.status === 'in-step').length ?? 0} of its servers`
  if (c.status === 'unknown') return 'unknown'
  if (c.current) return 'yes, confirmed on the HTTPS port'
  return c.status === 'installing' ? 'not yet, installation is in progress' : 'no'
}

/** Replaces the key and certificate of a node, for the same host names. */
function Rotate({
  certificate,
  disabledReason,
  onRotated,
}: {
  certificate: Certificate
  disabledReason: string | undefined
  onRotated: (id: string) => void
}) {
  const rotate = async () => {
    const params = { path: { certificate: certificate.id } }
    const created = await unwrap(api.POST('/v1/certificates/{certificate}/rotate', { params }))
    notifySuccess(`Installing a new key and certificate on ${certificate.node}.`)
    onRotated(created.id)
  }
  const notIssuedHere =
    certificate.imported || certificate.directory || certificate.observed
      ? 'Only certificates issued by the cluster can be rotated.'
      : undefined
  return (
    <Action send={rotate} disabledReason={disabledReason ?? notIssuedHere}>
      Rotate
    </Action>
  )
}
