import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { publicPath } from '../../api/base'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useCluster, useDisabledReason, useRight, useStats } from '../../api/session'
import type { Cluster, Member } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { IconCrown, IconDownload, IconManager } from '../../components/icons'
import { StateCopiesFacts } from '../../components/nodes/StateCopiesFacts'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { Page } from '../../components/page/Page'
import { saveFile } from '../../components/page/saveFile'
import { StateBadge } from '../../components/status/StateBadge'
import { lookOf, memberStates } from '../../components/status/states'
import { count, plural } from '../../text/format'
import { Authority } from './Authority'
import { TopologyCard } from './TopologyCard'
import { formatText, lagText, memberState, problemText, toleranceText } from './texts'
import './cluster.css'

/** Shows the managers and their state, with actions to change the leader and the members. */
export function ClusterPage() {
  const cluster = useCluster()
  const cannotWrite = useDisabledReason('cluster:write')
  const [newLeader, setNewLeader] = useState<Member | 'any'>()
  const [removing, setRemoving] = useState<Member>()
  const data = cluster.data
  const stats = useStats().data
  const seesNodes = useRight('nodes:read')
  return (
    <Page
      title="Cluster"
      note={
        data
          ? `${plural(data.members.length, 'manager')}, ` +
            `${data.leader ? `leader ${data.leader}` : 'no leader'}, term ${data.term}`
          : ''
      }
      actions={
        <>
          <Action onClick={() => setNewLeader('any')} disabledReason={cannotWrite}>
            Transfer leadership…
          </Action>
          <Action
            leftSection={<IconDownload size={16} />}
            onClick={() => saveFile(publicPath('/v1/cluster/snapshot'), 'snapshot')}
            disabledReason={cannotWrite}
          >
            Download snapshot
          </Action>
        </>
      }
    >
      {cluster.error && <ErrorPanel problem={asProblem(cluster.error)} onRetry={() => void cluster.refetch()} />}
      {data && (
        <div className="cluster">
          <section className="card">
            <div className="card-head cluster-head">
              <h2>Managers</h2>
              <Link to="/nodes" search={{ role: 'cluster-manager' }} className="plain-link">
                Show as nodes
              </Link>
            </div>
            <Members cluster={data} disabledReason={cannotWrite} onLead={setNewLeader} onRemove={setRemoving} />
          </section>
          <section className="card card-pad">
            <div className="card-head">
              <h2>Raft log</h2>
            </div>
            <Facts cluster={data} />
          </section>
          <Recovery />
          <Authority />
          <section className="card card-pad">
            <div className="card-head">
              <h2>Snapshots</h2>
            </div>
            <p>
              A snapshot contains the current state of the cluster: users, groups, nodes, tasks, the list of backups and
              the audit trail, but not the backed-up data. Secrets are encrypted with the key of the cluster. Keep
              snapshots outside the grid, and restore them with <code>bcm operator snapshot restore</code>.
            </p>
          </section>
        </div>
      )}
      {seesNodes && <TopologyCard stats={stats} cluster={data} />}
      <TransferDialog to={newLeader} onClose={() => setNewLeader(undefined)} />
      <Remove member={removing} onClose={() => setRemoving(undefined)} />
    </Page>
  )
}

/** Shows whether the cluster could be recovered if all managers were lost. */
function Recovery() {
  const copies = useQuery({
    queryKey: keys.stateCopies,
    queryFn: () => unwrap(api.GET('/v1/cluster/state-copies')),
    refetchInterval: 60_000,
  })
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Recovery</h2>
        <Link to="/settings" className="plain-link">
          Settings
        </Link>
      </div>
      {copies.error && <ErrorPanel problem={asProblem(copies.error)} onRetry={() => void copies.refetch()} />}
      {copies.data && <StateCopiesFacts copies={copies.data} />}
    </section>
  )
}

function Facts({ cluster }: { cluster: Cluster }) {
  const tolerance = toleranceText(cluster)
  return (
    <>
      <p className={`may-answer tone-${tolerance.tone}`}>{tolerance.text}</p>
      <Details
        rows={[
          ['Leader', cluster.leader || 'none'],
          ['Term', count(cluster.term)],
          ['Commit index', count(cluster.commit_index)],
          ['Applied index', `${count(cluster.applied_index)} on ${cluster.served_by}`],
          ['Digest', <Code key="digest">{cluster.digest}</Code>],
          ['Digest index', count(cluster.digest_index)],
          ['Version', cluster.version],
          ['Stored formats', formatText(cluster)],
          ['Cluster ID', <Code key="id">{cluster.id}</Code>],
        ]}
      />
    </>
  )
}

interface MembersProps {
  cluster: Cluster
  disabledReason: string | undefined
  onLead: (member: Member) => void
  onRemove: (member: Member) => void
}

function Members({ cluster, disabledReason, onLead, onRemove }: MembersProps) {
  const voters = cluster.members.filter((member) => member.voter).length
  return (
    <div className="members-box" tabIndex={0} role="region" aria-label="Managers">
      <table className="members">
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col">State</th>
            <th scope="col">Voter</th>
            <th scope="col">Lag</th>
            <th scope="col">Address</th>
            <th scope="col">Version</th>
            <th scope="col">
              <span className="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {[...cluster.members]
            .sort((a, b) => a.name.localeCompare(b.name))
            .map((member) => {
              const isLeader = member.name === cluster.leader
              return (
                <tr key={member.id}>
                  <th scope="row">
                    <span className="cell-name">
                      {isLeader ? (
                        <IconCrown size={16} role="img" aria-label="Leader" />
                      ) : (
                        <IconManager size={16} aria-hidden="true" />
                      )}
                      <span>{member.name}</span>
                    </span>
                  </th>
                  <td>
                    <StateBadge look={lookOf(memberStates, memberState(member, isLeader))} />
                    {problemText(member) && <span className="card-note">{problemText(member)}</span>}
                  </td>
                  <td>{member.voter ? 'yes' : 'no'}</td>
                  <td className="cell-number">{lagText(cluster, member)}</td>
                  <td className="cell-mono">{member.address}</td>
                  <td>{member.version}</td>
                  <td className="members-actions">
                    <Action
                      size="compact-sm"
                      onClick={() => onLead(member)}
                      disabledReason={
                        disabledReason ??
                        (isLeader
                          ? 'Already the leader.'
                          : !member.voter && voters > 1
                            ? 'It has no vote. A spare gets one when a voter is removed or stays down.'
                            : undefined)
                      }
                    >
                      Make leader…
                    </Action>
                    <Action
                      size="compact-sm"
                      variant="subtle"
                      color="danger"
                      onClick={() => onRemove(member)}
                      disabledReason={disabledReason ?? (isLeader ? 'Transfer the leadership first.' : undefined)}
                    >
                      Remove…
                    </Action>
                  </td>
                </tr>
              )
            })}
        </tbody>
      </table>
    </div>
  )
}

function TransferDialog({ to, onClose }: { to: Member | 'any' | undefined; onClose: () => void }) {
  const name = to && to !== 'any' ? to.name : undefined
  const confirm = async () => {
    await unwrap(api.POST('/v1/cluster/transfer-leadership', { body: name ? { to: name } : {} }))
    notifySuccess(name ? `${name} is now the leader.` : 'Leadership transferred.')
  }
  return (
    <ConfirmTyped
      opened={to !== undefined}
      onClose={onClose}
      title={name ? `Make ${name} the leader?` : 'Transfer leadership to another manager?'}
      confirmLabel="Transfer"
      onConfirm={confirm}
    >
      <p>Changes are delayed for a moment. Running jobs continue.</p>
      {to && to !== 'any' && !to.voter && <p>It also gets the only vote, and the present leader becomes a spare.</p>}
    </ConfirmTyped>
  )
}

function Remove({ member, onClose }: { member: Member | undefined; onClose: () => void }) {
  const confirm = async () => {
    await unwrap(api.DELETE('/v1/cluster/members/{member}', { params: { path: { member: member!.id } } }))
    notifySuccess(`${member!.name} removed from the cluster.`)
  }
  return (
    <ConfirmTyped
      opened={member !== undefined}
      onClose={onClose}
      title={`Remove ${member?.name ?? ''} from the cluster?`}
      phrase={member?.name}
      confirmLabel="Remove"
      onConfirm={confirm}
    >
      <p>
        The manager must be stopped, and rejoins if it starts again. To remove it for good, remove its node.{' '}
        {member?.voter && 'With one voter fewer, the cluster may tolerate fewer failures.'}
      </p>
    </ConfirmTyped>
  )
}
