import type { SyncDiff } from '../../api/types'
import { capitalise } from '../../text/format'
import { ShowMore } from '../list/ShowMore'
import { StateMark } from '../status/StateBadge'
import { AccessChanges } from './AccessChanges'
import { actionText, changedText, compareFields, groupSteps, kindLabel, syncActions } from './sync'
import './sync.css'

interface Props {
  diff: Pick<SyncDiff, 'steps' | 'people'>
  /** Shows only the names of the changed fields. */
  brief?: boolean
}

/** The changes that a sync would make on a server: first to people's access, then to objects. */
export function SyncSteps({ diff, brief = false }: Props) {
  return (
    <div className="steps">
      {diff.steps.length > 0 && <AccessChanges people={diff.people} />}
      {groupSteps(diff).map((group) => (
        <Steps key={group.action} title={actionText(group)} {...group} brief={brief} />
      ))}
    </div>
  )
}

function Steps({
  title,
  action,
  steps,
  brief,
}: {
  title: string
  action: keyof typeof syncActions
  steps: SyncDiff['steps']
  brief: boolean
}) {
  return (
    <div className={`steps-kind tone-${syncActions[action].tone}`}>
      <h3>
        <StateMark look={syncActions[action]} /> {capitalise(title)}
      </h3>
      <ShowMore items={steps}>
        {(shown) => (
          <ul>
            {shown.map((step) => (
              <li key={`${step.kind}/${step.name}`}>
                <p>
                  <b>{step.name}</b> <span className="cell-muted">{kindLabel(step.kind)}</span>
                  {brief && action === 'change' && <span className="cell-muted">: {step.fields.join(', ')}</span>}
                  {step.reason && <span className="cell-muted">: {step.reason}</span>}
                  {step.refused && <span className="cell-muted">, rejected by the server</span>}
                </p>
                {!brief && !step.held && <Fields step={step} />}
                {!brief && !step.held && step.do !== 'create' && (
                  <p className="cell-muted">Changed on the server {changedText(step)}</p>
                )}
              </li>
            ))}
          </ul>
        )}
      </ShowMore>
    </div>
  )
}

function Fields({ step }: { step: SyncDiff['steps'][number] }) {
  return (
    <table className="beside">
      <thead>
        <tr>
          <th scope="col">Field</th>
          <th scope="col">On the server</th>
          <th scope="col">In the cluster</th>
        </tr>
      </thead>
      <tbody>
        {compareFields(step).map(({ field, found, wanted, differs }) => (
          <tr key={field} className={differs ? 'is-different' : undefined}>
            <th scope="row">{capitalise(field)}</th>
            <td>{found}</td>
            <td>{wanted}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** Warns about the things that a server can't synchronise. Renders nothing if there are none. */
export function Unsynced({ of: { unsynced } }: { of: Pick<SyncDiff, 'unsynced'> }) {
  if (!unsynced?.length) return null
  return <p className="drawer-reason">Can’t be synchronised: {unsynced.join(', ')}. Change them on the server.</p>
}
