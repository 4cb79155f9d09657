import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { useRight } from '../../api/session'
import type { Node, SesamServer } from '../../api/types'
import { Card } from '../../components/page/Card'
import { Code, Details } from '../../components/page/Details'
import { capitalise } from '../../text/format'
import { labelTexts } from '../../text/lines'
import { MaintenanceButton } from './ServerActions'
import { policyText } from './ServerSettings'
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

/** Says where a server is, and how the cluster reaches it. */
export function ConnectionCard({ node, server }: { node: Node; server: SesamServer }) {
  const objects = useRight('data:read') && (
    <Link to="/nodes/$name/objects" params={{ name: node.name }} search={{}}>
      Objects
    </Link>
  )
  const failures = Object.entries(server.unreachable_from ?? {})
  const rows: [string, ReactNode][] = [
    ['Address', <Code key="address">{server.address}</Code>],
    ['Release', node.version],
    ['Site', node.site],
    ['Labels', labelTexts(node).join(', ')],
    ['Monitored by', server.carrier || 'no node'],
    ...failures.map(([manager, why]): [string, ReactNode] => [`Fails from ${manager}`, why]),
    ['Connected through', server.via || 'any manager'],
    ['Account', server.user],
    ['Drift policy', node.cluster_mode === 'managed' && policyText(server.drift_policy)],
    ['Pass-through', server.passthrough ? 'on' : 'off'],
    ['Node ID', <Code key="id">{node.id}</Code>],
  ]

  return (
    <Card title="Connection" action={objects}>
      <div className="card-stack">
        <Details rows={rows.filter(([, value]) => value)} />
        {node.enabled && (
          <div className="drawer-actions">
            <MaintenanceButton node={node} />
          </div>
        )}
      </div>
    </Card>
  )
}

/** Lists features that a server does not support, with the reasons. */
export function UnsupportedFeatures({ server }: { server: SesamServer }) {
  const lacks = Object.entries(server.lacks)
  if (lacks.length === 0) return null
  return (
    <Card title="Unsupported features">
      <ul className="lacks">
        {lacks.map(([capability, why]) => (
          <li key={capability}>
            <b>{capitalise(capabilityText(capability))}</b>
            <span className="cell-muted">{capitalise(why)}</span>
          </li>
        ))}
      </ul>
    </Card>
  )
}
