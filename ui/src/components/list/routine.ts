import { useStats } from '../../api/session'

const withoutRoutine = ['false']

/** Returns the parameter that keeps frequent tasks from flooding an unfiltered list, and a note that says so. */
export function useRoutineFilter(filtered: boolean) {
  const hides = useStats().data?.has_routine && !filtered
  return hides
    ? { routine: withoutRoutine, routineNote: ' · routine runs of frequent tasks show only with a filter' }
    : { routine: undefined, routineNote: '' }
}
