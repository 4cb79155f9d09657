import { asProblem } from '../../api/problem'
import type { Backup } from '../../api/types'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { DivisionView, isWorthShowing, useDivision } from '../../components/runs/DivisionView'

/** Shows how a backup is divided among readers. Most backups have one reader, and no such card. */
export function ReadersCard({ backup }: { backup: Backup }) {
  const { data: division, error, refetch } = useDivision('backups', backup)
  const shown = division ? isWorthShowing(division) : Boolean(error && backup.division)
  if (!shown) return null

  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Readers</h2>
      </div>
      {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
      {division && <DivisionView division={division} />}
    </section>
  )
}
