import type { StateLook } from './states'
import './state.css'

/** The symbol of a state without its name, for legends and compact views. */
export function StateMark({ look }: { look: StateLook }) {
  return <span className={`mark mark-${look.shape} tone-${look.tone}`} aria-hidden="true" />
}

/** Shows a state by colour, shape and name. */
export function StateBadge({ look, title }: { look: StateLook; title?: string }) {
  return (
    <span className={`badge tone-${look.tone}`} title={title}>
      <StateMark look={look} />
      {look.word}
    </span>
  )
}
