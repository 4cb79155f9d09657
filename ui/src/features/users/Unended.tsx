import type { User } from '../../api/types'
import { unendedLines, unendedTitle } from './servers'

/** Names the accounts that outlast the disabling or removal of users. Renders nothing if there are none. */
export function Unended({ users }: { users: User[] }) {
  const lines = unendedLines(users)
  if (lines.length === 0) return null
  return (
    <div className="drawer-reason">
      <b>{unendedTitle}</b>
      {lines.map((line) => (
        <p key={line}>{line}</p>
      ))}
    </div>
  )
}
