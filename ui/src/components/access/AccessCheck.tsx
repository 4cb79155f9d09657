import { Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { useMe } from '../../api/session'
import { useUserNames } from '../form/names'
import { IconCheck, IconX } from '../icons'
import { ErrorPanel } from '../page/ErrorPanel'

const dataRights = ['data:read', 'data:write', 'backups:read', 'backups:run', 'backups:restore', 'backups:delete']

interface Props {
  /** The object to check; "" checks rights in general. */
  object: string
  /** The right that is selected at first. */
  right: string
  /** The rights that can be selected. */
  rights?: readonly string[]
}

/** Checks whether a user has a right on an object, and explains the answer. */
export function AccessCheck({ object, right: first, rights = dataRights }: Props) {
  const me = useMe().user.name
  const others = useUserNames()
  const [user, setUser] = useState(me)
  const [right, setRight] = useState(first)
  const answer = useQuery({
    queryKey: ['acls', 'explain', user, right, object],
    queryFn: () =>
      unwrap(api.GET('/v1/access/explain', { params: { query: { user, right, ...(object && { object }) } } })),
  })
  return (
    <div className="may">
      <div className="may-question">
        <Select
          label="User"
          data={[...new Set([me, ...others.map((u) => u.value)])]}
          value={user}
          onChange={(value) => setUser(value ?? me)}
          searchable
        />
        <Select label="Right" data={[...rights]} value={right} onChange={(value) => setRight(value ?? first)} />
      </div>
      {answer.error && <ErrorPanel problem={asProblem(answer.error)} onRetry={() => void answer.refetch()} />}
      {answer.data && (
        <p className={`may-answer tone-${answer.data.allowed ? 'green' : 'red'}`} role="status">
          {answer.data.allowed ? <IconCheck size={16} aria-hidden="true" /> : <IconX size={16} aria-hidden="true" />}
          <span>
            <b>{answer.data.allowed ? 'Allowed.' : 'Denied.'}</b> {answer.data.text}
          </span>
        </p>
      )}
    </div>
  )
}
