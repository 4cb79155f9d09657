import { Link } from '@tanstack/react-router'
import { count } from '../../text/format'
import { StateMark } from './StateBadge'
import { isFine, protectionStates } from './states'

/** Returns how many of the counted clients need attention. */
export function countProblems(counts: Record<string, number>): number {
  return Object.entries(counts).reduce((sum, [status, n]) => sum + (isFine(status) ? 0 : n), 0)
}

/** The numbers of clients by protection, of the grid or of one origin. Each leads to its clients. */
export function ProtectionCounts({ counts, origin }: { counts: Record<string, number>; origin?: string }) {
  return (
    <ul className="protection-counts" aria-label="Clients by protection">
      {Object.entries(protectionStates)
        .filter(([status]) => (counts[status] ?? 0) > 0)
        .map(([status, look]) => (
          <li key={status}>
            <Link to="/clients" search={{ status, origin }}>
              <StateMark look={look} /> {count(counts[status]!)} {look.word.toLowerCase()}
            </Link>
          </li>
        ))}
    </ul>
  )
}
