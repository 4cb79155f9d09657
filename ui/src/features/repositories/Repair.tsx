import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Repository } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'

/** Starts a repair, or gives up what the given one could not heal. */
function repair({ id }: Repository, body: { give_up?: string } = {}) {
  return unwrap(api.POST('/v1/repositories/{repository}/repair', { params: { path: { repository: id } }, body }))
}

export function RepairAction({ repository, disabledReason }: { repository: Repository; disabledReason?: string }) {
  const running = repository.repair?.status === 'running' ? 'A repair is running.' : undefined

  return (
    <Action send={() => repair(repository)} disabledReason={disabledReason ?? running}>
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
        onConfirm={() => repair(repository, { give_up: id })}
      >
        <p>This gives up {losses}, and ends the alerts. Damaged backups stay, with what is left of them.</p>
        <p>Run new backups first: they may store the missing data again.</p>
      </ConfirmTyped>
    </div>
  )
}
