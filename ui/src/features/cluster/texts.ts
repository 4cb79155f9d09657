import type { Cluster, Member } from '../../api/types'
import { count, plural } from '../../text/format'

/** Returns the key of a manager's state. */
export function memberState(member: Pick<Member, 'healthy' | 'running' | 'spare'>, isLeader: boolean) {
  if (isLeader) return 'leader'
  if (!member.healthy) return member.running ? 'unhealthy' : 'away'
  return member.spare ? 'spare' : 'follower'
}

/** Describes how many log entries a manager is missing. */
export function lagText(
  cluster: Pick<Cluster, 'commit_index'>,
  member: Pick<Member, 'last_index' | 'healthy'>,
): string {
  if (!member.healthy && member.last_index === 0) return 'unknown'
  const missing = Math.max(0, cluster.commit_index - member.last_index)
  return missing === 0 ? 'none' : `${count(missing)} ${missing === 1 ? 'entry' : 'entries'}`
}

/** Returns why a manager can't accept changes, or soon won't. Returns undefined if there is no problem. */
export function problemText(member: Pick<Member, 'damaged' | 'disk_fault' | 'full' | 'low'>): string | undefined {
  if (member.damaged)
    return 'Its state differs from the other managers. Remove it and let it join again with an empty directory.'
  return member.disk_fault || member.full || member.low || undefined
}

/** Describes how many managers can fail. */
export function toleranceText(cluster: Pick<Cluster, 'leader' | 'failure_tolerance' | 'members'>): {
  tone: 'green' | 'amber' | 'red'
  text: string
} {
  if (!cluster.leader)
    return { tone: 'red', text: 'The managers have no leader, so no changes are possible. Running backups continue.' }
  const voters = cluster.members.filter((member) => member.voter).length
  const unable = cluster.members.filter(
    (member) => member.voter && (member.disk_fault || member.full || (member.healthy === false && !member.running)),
  )
  if (unable.length > 0 && 2 * unable.length >= voters)
    return {
      tone: 'red',
      text: `There is no majority without ${unable.map(({ name }) => name).join(' and ')}. No changes are possible.`,
    }
  if (voters === 1)
    return {
      tone: 'amber',
      text: 'There is only one voter. If it fails, no changes are possible. With three voters, one can fail.',
    }
  const out = cluster.members
    .filter((member) => member.voter && (member.damaged || member.disk_fault || member.full))
    .map((member) => member.name)
  if (cluster.failure_tolerance === 0 && out.length > 0)
    return {
      tone: 'red',
      text: `${out.join(' and ')} can’t accept changes. If one more manager fails, no changes are possible.`,
    }
  if (cluster.failure_tolerance === 0)
    return { tone: 'red', text: 'If one more manager fails, no changes are possible.' }
  return { tone: 'green', text: `${plural(cluster.failure_tolerance, 'manager')} can fail without interruption.` }
}

/** Describes the storage format in use, and which managers must be upgraded for a newer one. */
export function formatText(
  cluster: Pick<Cluster, 'format_version'> & { members: Pick<Member, 'name' | 'understands'>[] },
): string {
  const newest = Math.max(cluster.format_version, ...cluster.members.map((member) => member.understands))
  const older = cluster.members.filter((member) => member.understands < newest).map((member) => member.name)
  if (older.length === 0) return `version ${cluster.format_version}, supported by all managers`
  return `version ${cluster.format_version}. To use version ${newest}, upgrade ${older.join(' and ')}.`
}
