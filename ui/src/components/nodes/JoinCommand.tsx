import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import type { MadeJoinToken } from '../../api/types'
import { plural } from '../../text/format'
import { IconCheck } from '../icons'
import { SecretOnce } from '../page/Secret'

/** Returns how many nodes have joined with a token, or undefined if the user may not see it. */
function useJoinedCount(token: MadeJoinToken): number | undefined {
  const query = { q: token.id, limit: 1 }
  const found = useQuery({
    queryKey: keys.top('join-tokens', query),
    queryFn: () => unwrap(api.GET('/v1/join-tokens', { params: { query } })),
    refetchInterval: ({ state }) => ((state.data?.items[0]?.used ?? 0) < token.uses ? 3000 : false),
    enabled: useRight('tokens:read'),
  })
  return found.data?.items[0]?.used
}

interface Props {
  token: MadeJoinToken
  label: string
  note: string
  onClose: (joined: boolean) => void
  /** What to do next. It replaces the command once all nodes have joined. */
  children: ReactNode
}

/** Shows the command that joins nodes, and how many of them have joined. */
export function JoinCommand({ token, label, note, onClose, children }: Props) {
  const joined = useJoinedCount(token)
  const single = token.uses === 1

  if (joined === token.uses) {
    return (
      <div className="dialog">
        <p role="status" className="joined is-complete">
          <IconCheck size={17} aria-hidden="true" />
          {single ? 'The machine has joined.' : `All ${plural(joined, 'node')} have joined.`}
        </p>
        {children}
        <div className="dialog-buttons">
          <Button variant="default" onClick={() => onClose(true)}>
            Done
          </Button>
        </div>
      </div>
    )
  }

  return (
    <div className="dialog">
      <SecretOnce
        label={label}
        text={token.install_command ?? token.service_command}
        note={note}
        onClose={() => onClose(false)}
      >
        {joined !== undefined && (
          <p role="status" className="joined">
            {single ? 'Waiting for it to join…' : `${joined} of ${plural(token.uses, 'node')} joined.`}
          </p>
        )}
      </SecretOnce>
    </div>
  )
}
