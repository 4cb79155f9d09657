import type { Backup } from '../../api/types'
import { useDivision } from '../../components/runs/DivisionView'

/** Says what has decided the time of a backup, and what would help. */
export function Bottleneck({ backup }: { backup: Backup }) {
  const found = useDivision('backups', backup).data?.bottleneck
  if (!found) return null

  return (
    <p className="bottleneck">
      The bottleneck was {found.text}. <span className="cell-muted">{found.advice}</span>
    </p>
  )
}
