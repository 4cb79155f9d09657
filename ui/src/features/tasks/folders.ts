import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import type { Task } from '../../api/types'
import { clientQuery, useBackupManagers } from '../../components/form/names'
import type { Draft } from './draft'

/** The node whose folders a task can back up, or a client whose node the server chooses. */
export type FolderSource = { node: string } | { client: string }

/** Returns the node or client whose folders the form shows, or undefined before a client is chosen. */
export function useFolderSource(draft: Draft, task: Task | undefined): FolderSource | undefined {
  const managers = useBackupManagers().data?.items ?? []
  if (draft.client === '') return undefined
  if (draft.nodes[0]) return { node: draft.nodes[0] }
  if (task?.home) return { node: task.home.node }
  if (!draft.new_client) return { client: draft.client }
  const node = managers.find(({ status }) => status === 'online') ?? managers[0]
  return node && { node: node.name }
}

/**
 * Whether backup managers read the files of the client, since its machine has no agent. Undefined
 * while that is unknown.
 */
export function useHasNoAgent(draft: Draft): boolean | undefined {
  const { client, new_client: isNew } = draft
  const { data, isError } = useQuery({
    ...clientQuery(client),
    enabled: client !== '' && !isNew,
  })

  if (draft.nodes.includes(client) || isError) return false
  return isNew || (data && data.node === '')
}

/** Returns the current file or folder at a path. Folders of a node stay visible while the next one is loading. */
export function useFolder(reader: FolderSource, path: string, keep = false) {
  return useQuery({
    queryKey: ['folders', reader, path],
    queryFn: () => {
      const query = { path }
      return 'node' in reader
        ? unwrap(api.GET('/v1/nodes/{node}/files', { params: { path: reader, query } }))
        : unwrap(api.GET('/v1/clients/{client}/folder', { params: { path: reader, query } }))
    },
    retry: false, // the server has waited already
    staleTime: 20_000,
    placeholderData: keep ? keepPreviousData : undefined,
  })
}
