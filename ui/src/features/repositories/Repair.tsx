import { useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Repository } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { notifyError } from '../../components/page/notify'

/** Returns a function that starts a repair, or gives up what the given one could not heal. */
function useRepair(repository: Repository) {
  const queries = useQueryClient()

  return async (body: { give_up?: string }) => {
    const params = { path: { repository: repository.id } }
    await unwrap(api.POST('/v1/repositories/{repository}/repair', { params, body }))
    await queries.invalidateQueries({ queryKey: keys.all('repositories') })
  }
}

export function RepairAction({ repository, disabledReason }: { repository: Repository; disabledReason?: string }) {
  const repair = useRepair(repository)
  const running = repository.repair?.status === 'running' ? 'A repair is running.' : undefined
  const start = () => repair({}).catch((thrown: unknown) => notifyError('Could not start the repair', thrown))

  return (
    <Action onClick={() => void start()} disabledReason={disabledReason ?? running}>
      Repair
    </Action>
  )
}

/** The progress or the result of the last repair. */
export function LastRepair({ repository }: { repository: Repository }) {
  const last = repository.repair
  if (!last) return null

  return (
    <>
      <h2>Repair</h2>
      <p role="status">
        {last.finished_at ? (
          <>
            Ended <Ago at={last.finished_at} />
          </>
        ) : (
          'Running'
        )}
        : {last.text}.
      </p>
      {last.problems.map((problem) => (
        <p key={problem} className="backup-error">
          {problem}
        </p>
      ))}
      {last.damaged_backups.length > 0 && (
        <p className="links">
          Damaged backups:
          {last.damaged_backups.map((backup) => (
            <Link key={backup} to="/backups/$id" params={{ id: backup }} className="plain-link">
              {backup.slice(0, 8)}
            </Link>
          ))}
        </p>
      )}
      {last.may_give_up && <GiveUpAction repository={repository} id={last.id} losses={last.losses} />}
    </>
  )
}

function GiveUpAction({ repository, id, losses }: { repository: Repository; id: string; losses: string }) {
  const repair = useRepair(repository)
  const cannotWrite = useDisabledReason('data:write')
  const cannotDelete = useDisabledReason('backups:delete')
  const [asking, setAsking] = useState(false)

  return (
    <div>
      <Action onClick={() => setAsking(true)} disabledReason={cannotWrite ?? cannotDelete}>
        Give up…
      </Action>
      <ConfirmTyped
        opened={asking}
        onClose={() => setAsking(false)}
        title="Accept the loss?"
        confirmLabel="Give up"
        onConfirm={() => repair({ give_up: id })}
      >
        <p>This gives up {losses}, and ends the alerts. Damaged backups stay, with what is left of them.</p>
        <p>Run new backups first: they may store the missing data again.</p>
      </ConfirmTyped>
    </div>
  )
}
