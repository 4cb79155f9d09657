import { useNavigate } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { useDisabledReason } from '../../api/session'
import type { Node, SesamServer } from '../../api/types'
import { Action } from '../../components/page/Action'
import { Code } from '../../components/page/Details'
import { capitalise } from '../../text/format'
import { CertificateDialog } from './CertificateDialog'
import { formatFingerprint } from './certificate'
import { ManageDialog, StandaloneDialog } from './ManageDialog'
import { policyText, ServerSettings } from './ServerSettings'
import { SyncStatus } from './SyncStatus'
import './servers.css'

const capabilities: Record<string, string> = {
  users: 'users',
  groups: 'groups',
  acls: 'access lists',
  'cluster-mode': 'notice on the server that it is managed',
  'external-groups': 'external groups',
  credentials: 'directory credentials',
  certificates: 'certificate installation',
}

/** Returns the display name of a server capability. */
export function capabilityText(capability: string): string {
  const noun = capability.replace(/^acls\//, '')
  if (noun !== capability) return `access lists of ${noun.replaceAll('-', ' ')}`
  return capabilities[capability] ?? capability
}

/** Additional actions for SEP sesam servers. */
export function ServerActions({ node, server }: { node: Node; server: SesamServer }) {
  const navigate = useNavigate()
  const cannotWrite = useDisabledReason('nodes:write')
  const cannotReadData = useDisabledReason('data:read')
  const [open, setOpen] = useState<'manage' | 'standalone' | 'settings' | 'certificate'>()
  const close = () => setOpen(undefined)
  const managed = node.cluster_mode === 'managed'
  return (
    <>
      <div className="drawer-actions">
        {managed ? (
          <Action onClick={() => setOpen('standalone')} disabledReason={cannotWrite}>
            Make standalone…
          </Action>
        ) : (
          <Action variant="filled" onClick={() => setOpen('manage')} disabledReason={cannotWrite}>
            Manage…
          </Action>
        )}
        <Action
          onClick={() => void navigate({ to: '/nodes/$name/objects', params: { name: node.name }, search: {} })}
          disabledReason={cannotReadData}
        >
          Objects
        </Action>
        {managed && (
          <Action onClick={() => void navigate({ to: '/sync', search: { server: node.name } })}>Sync status</Action>
        )}
        <Action onClick={() => setOpen('settings')} disabledReason={cannotWrite}>
          Settings
        </Action>
        <Action onClick={() => setOpen('certificate')} disabledReason={cannotWrite}>
          Certificate
        </Action>
      </div>
      {open === 'settings' && <ServerSettings node={node} server={server} onDone={close} />}
      <ManageDialog node={open === 'manage' ? node : undefined} onClose={close} />
      <StandaloneDialog node={open === 'standalone' ? node : undefined} onClose={close} />
      <CertificateDialog node={open === 'certificate' ? node : undefined} onClose={close} />
    </>
  )
}

/** Additional details of SEP sesam servers. */
export function serverFacts(node: Node, server: SesamServer): [string, ReactNode][] {
  const rows: [string, ReactNode][] = [
    ['Managed by', node.cluster_mode === 'managed' ? 'the cluster' : 'the server itself'],
    ...(node.cluster_mode === 'managed'
      ? [['Sync', <SyncStatus key="step" node={node.name} />] as [string, ReactNode]]
      : []),
    ['Monitored by', server.carrier || 'no node yet'],
    ...Object.entries(server.unreachable_from ?? {}).map(([manager, why]): [string, ReactNode] => [
      `Fails from ${manager}`,
      why,
    ]),
    ['Connected through', server.via || 'any manager'],
    ['Account', server.user],
    ['Drift policy', policyText(server.drift_policy)],
    ['Pass-through', server.passthrough ? 'on: its clients can connect through the cluster' : 'off'],
    [
      'Trusted certificate',
      <span key="print" className="fingerprint">
        <Code>{formatFingerprint(server.fingerprint)}</Code>
      </span>,
    ],
  ]
  return rows
}

/** Lists features that a server does not support, with the reasons. */
export function UnsupportedFeatures({ server }: { server: SesamServer }) {
  const lacks = Object.entries(server.lacks)
  if (lacks.length === 0) return null
  return (
    <>
      <h2>Unsupported features</h2>
      <ul className="lacks">
        {lacks.map(([capability, why]) => (
          <li key={capability}>
            <b>{capitalise(capabilityText(capability))}</b>
            <span className="cell-muted">{capitalise(why)}</span>
          </li>
        ))}
      </ul>
    </>
  )
}
