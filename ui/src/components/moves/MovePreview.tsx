import { localText } from '../../api/prose'
import type { MovePlan } from '../../api/types'
import { count, plural } from '../../text/format'
import { ShowMore } from '../list/ShowMore'
import { Code } from '../page/Details'
import { byNumber } from '../sesam/ServerNames'
import type { Tone } from '../status/states'
import './moves.css'

type Planned = MovePlan['clients']

/** A sentence of a plan, and the names of the clients that it concerns. */
type Finding = [text: string, clients: string[]]

/** Returns the clients of a plan that can move. */
export const movable = (plan: MovePlan): Planned => plan.clients.filter(({ blockers }) => blockers.length === 0)

/** Lists each sentence once, because most clients of a server share them. */
function merged(clients: Planned, textsOf: (one: Planned[number]) => string[]): Finding[] {
  const found = new Map<string, string[]>()
  for (const one of clients) {
    for (const text of new Set(textsOf(one))) found.set(text, [...(found.get(text) ?? []), one.client])
  }
  return [...found].sort(([, a], [, b]) => b.length - a.length)
}

/** Shows the effects of a move before it starts. */
export function MovePreview({ plan }: { plan: MovePlan }) {
  if (plan.clients.length === 0) return <p className="cell-muted">There is no client to move to {plan.to}.</p>

  const moving = movable(plan)
  const blockers = merged(plan.clients, (one) => one.blockers.map((text) => text.replace(/with --pool .*/, 'above')))
  const brief = ([text, names]: Finding): Finding => [text, moving.length > 1 ? names : []]
  const gains = merged(moving, (one) => one.gains).map(brief)
  const backups = merged(moving, ({ tasks }) =>
    tasks.length > 0 ? tasks.map(({ pool }) => `with full backups to the media pool ${pool}`) : ['without tasks'],
  )
  const notes = [...plan.notes.map((text): Finding => [text, []]), ...merged(moving, (one) => one.notes).map(brief)]

  return (
    <>
      <Findings
        tone="red"
        title={`${plural(plan.clients.length - moving.length, 'client')} can’t move`}
        of={blockers}
      />
      <Findings tone="amber" title={`${plural(gains.length, 'possible gain')} of access`} of={gains} />
      <Findings tone="blue" title={`${plural(moving.length, 'client')} can move`} of={backups} />
      <Findings tone="grey" title="Notes" of={notes} />
      {moving.length > 0 && (
        <div>
          <p>First run this on the host of each client, so that it admits {plan.to}:</p>
          <Code>{plan.host_command}</Code>
        </div>
      )}
    </>
  )
}

function Findings({ tone, title, of: findings }: { tone: Tone; title: string; of: Finding[] }) {
  if (findings.length === 0) return null
  return (
    <section className={`move-findings tone-${tone}`} aria-label={title}>
      <b>{title}</b>
      <ShowMore items={findings}>
        {(shown) => (
          <ul>
            {shown.map(([text, clients]) => (
              <li key={text}>
                {localText(text)} <Clients names={clients} />
              </li>
            ))}
          </ul>
        )}
      </ShowMore>
    </section>
  )
}

function Clients({ names }: { names: string[] }) {
  const text = names.toSorted(byNumber).join(', ')
  if (names.length <= 5) return <p className="cell-muted">{text}</p>
  return (
    <details className="cell-muted">
      <summary>{count(names.length)} clients</summary>
      {text}
    </details>
  )
}
