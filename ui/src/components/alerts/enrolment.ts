import { useAlerts } from '../../api/session'
import type { Alert } from '../../api/types'

export const isMissedEnrolment = ({ kind }: Alert) => kind === 'client_not_joined'

/** Returns the names of the enrolled machines that have not joined in time. */
export function useMissingMachines(): string[] {
  return (useAlerts().data?.items ?? []).filter(isMissedEnrolment).map(({ object }) => object.name)
}
