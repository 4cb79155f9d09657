import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import type { Assignment, Client, Verdict } from '../../api/types'
import { roleName } from '../../components/nodes/roles'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { StateBadge } from '../../components/status/StateBadge'
import { nodeLook } from '../../components/status/states'
import { copiesText, useAssignment } from './hooks'

/** Number of complete copies of a client's data, highlighted if there are too few. */
function Copies({ assignment }: { assignment: Assignment | undefined }) {
  const { text, short } = copiesText(assignment)
  return <span className={short ? 'cell-warn' : assignment ? undefined : 'cell-muted'}>{text}</span>
}

/** Shows which nodes back up and store a client, with the reasons on request. */
export function Responsible({ client }: { client: Client }) {
  const { data, error, refetch } = useAssignment(client.id)
  const [showReasons, setShowReasons] = useState(false)
  const assignment = data?.items[0]
  return (
    <div className="responsible">
      {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
      {data && !assignment && <p className="cell-muted">No nodes yet. They are assigned before the first backup.</p>}
      {assignment && (
        <>
          <Nodes nodes={assignment.nodes} />
          <p>
            Copies: <Copies assignment={assignment} />
          </p>
        </>
      )}
      <div>
        <Button variant="default" onClick={() => setShowReasons(!showReasons)} aria-expanded={showReasons}>
          {showReasons ? 'Hide reasons' : 'Why these nodes?'}
        </Button>
      </div>
      {showReasons && <AssignmentReasons client={client} />}
    </div>
  )
}

const explanations: Record<string, string> = {
  preferred: 'runs the backups',
  'stand-in': 'runs the backups if the preferred node can’t',
  primary: 'primary storage',
  copy: 'holds a copy',
}

function Nodes({ nodes }: { nodes: Assignment['nodes'] }) {
  return (
    <ul className="rows">
      {nodes.map((node) => (
        <li key={node.role + node.node}>
          <Link to="/nodes" search={{ node: node.node }} className="plain-link">
            {node.node}
          </Link>
          <StateBadge look={nodeLook(node)} />
          <span className="cell-muted">
            {explanations[node.as] ?? node.as}
            {node.complete === true && ', complete'}
            {node.complete === false && <span className="cell-warn">, incomplete</span>}
          </span>
        </li>
      ))}
    </ul>
  )
}

/** Sorts nodes by role, with the chosen ones first. */
export function sortVerdicts(verdicts: Verdict[]): Verdict[] {
  return [...verdicts].sort(
    (a, b) => a.role.localeCompare(b.role) || Number(b.chosen) - Number(a.chosen) || a.node.localeCompare(b.node),
  )
}

function AssignmentReasons({ client }: { client: Client }) {
  const { data, error, refetch } = useQuery({
    queryKey: ['assignments', 'why', client.id],
    queryFn: () => unwrap(api.POST('/v1/assignments/explain', { body: { client: client.id } })),
    staleTime: 0,
  })
  if (error) return <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />
  if (!data) return <p className="cell-muted">Loading…</p>
  const verdicts = sortVerdicts(data.nodes)
  const backupRole = client.node ? 'backup-client' : 'backup-manager'
  return (
    <div className="why">
      {[backupRole, 'backup-storage'].map((role) => (
        <section key={role} aria-label={roleName(role)}>
          <h3>{roleName(role)}s</h3>
          <ul className="rows">
            {verdicts
              .filter((verdict) => verdict.role === role && verdict.reason !== 'role')
              .map((verdict) => (
                <li key={verdict.node} className={verdict.chosen ? undefined : 'cell-muted'}>
                  <b>{verdict.node}</b>
                  <span>{verdict.chosen ? verdict.as || 'chosen' : 'not chosen'}</span>
                  <span>{verdict.detail}</span>
                </li>
              ))}
          </ul>
        </section>
      ))}
    </div>
  )
}
