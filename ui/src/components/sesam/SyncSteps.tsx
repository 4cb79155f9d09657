import { useState } from 'react'
import type { SyncDiff } from '../../api/types'
import { capitalise, count } from '../../text/format'
import { StateMark } from '../status/StateBadge'
import { actionText, changedText, compareFields, groupSteps, kindLabel, syncActions } from './sync'
import './sync.css'

/** Number of steps shown before "Show more". */
const firstSteps = 30

interface Props {
  diff: Pick<SyncDiff, 'steps' | 'take_over'>
  takeOver?: boolean
  /** Shows only the names of the changed fields. */
  brief?: boolean
}

/** The changes that a sync would make on a server, grouped by action. */
export function SyncSteps({ diff, takeOver = false, brief = false }: Props) {
  return (
    <div className="steps">
      {groupSteps(diff, takeOver).map((group) => (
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
  const [all, setAll] = useState(false)
  const shown = all ? steps : steps.slice(0, firstSteps)
  return (
    <section className={`steps-kind tone-${syncActions[action].tone}`} aria-label={capitalise(title)}>
      <h3>
        <StateMark look={syncActions[action]} /> {capitalise(title)}
      </h3>
      <ul>
        {shown.map((step) => (
          <li key={`${step.kind}/${step.name}`}>
            <p>
              <b>{step.name}</b> <span className="cell-muted">{kindLabel(step.kind)}</span>
              {brief && action === 'change' && <span className="cell-muted">: {step.fields.join(', ')}</span>}
              {step.refused && <span className="cell-muted">, rejected by the server</span>}
            </p>
            {!brief && <Fields step={step} />}
            {!brief && step.do !== 'create' && <p className="cell-muted">Changed on the server {changedText(step)}</p>}
          </li>
        ))}
      </ul>
      {shown.length < steps.length && (
        <button type="button" className="steps-more" onClick={() => setAll(true)}>
          Show {count(steps.length - shown.length)} more
        </button>
      )}
    </section>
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
