import { asProblem } from '../../api/problem'
import type { Job } from '../../api/types'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { DivisionView, useDivision } from '../../components/runs/DivisionView'

/** Shows how a job for which several readers were asked is divided among them. */
export function JobReaders({ job }: { job: Job }) {
  const { data: division, error, refetch } = useDivision('jobs', job)

  return (
    <>
      <h2>Readers</h2>
      {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
      {division && <DivisionView division={division} />}
    </>
  )
}
