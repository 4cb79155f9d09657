import { useQuery } from '@tanstack/react-query'
import { clientQuery, useBackupManagers } from '../form/names'

/**
 * Returns the nodes that can write files of a backup. The default (home) is the client's agent,
 * or else the node that ran the backup.
 */
export function useDestinations(client: string, node: string | undefined) {
  const clientAgent = useQuery(clientQuery(client)).data?.node
  const defaultNode = clientAgent || node
  const managers = (useBackupManagers().data?.items ?? []).map(({ name, status }) => ({
    value: name,
    disabled: status === 'offline' || status === 'left',
    home: name === defaultNode,
  }))
  // A user who may not list nodes can still restore on the one that made the backup.
  const unlisted = clientAgent || (managers.length === 0 && node)
  return unlisted ? [{ value: unlisted, disabled: false, home: true }, ...managers] : managers
}
