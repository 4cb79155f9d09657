import { useQueryClient } from '@tanstack/react-query'
import { useLocation } from '@tanstack/react-router'
import { createContext, useContext, useEffect, useRef } from 'react'
import { useLiveState } from '../../api/live'
import { useCluster, useManagers, useResponder } from '../../api/session'
import { timeOfDay } from '../../text/format'
import { useDelayed } from '../hooks'
import { IconAlert } from '../icons'

/** Why changes are impossible at the moment. */
export interface Outage {
  kind: 'disconnected' | 'leaderless'
  /** The time of the data on the page; 0 if it is not known. */
  since: number
  /** The addresses of this page on the other managers. */
  others: { name: string; url: string }[]
}

/** Passes the outage to the page and to its dialogs. */
export const OutageContext = createContext<Outage | undefined>(undefined)

/** Returns the current outage, if there is one. */
export function useOutage(): Outage | undefined {
  const { phase, since } = useLiveState()
  const disconnected = useDelayed(phase === 'reconnecting', 1500)

  useCluster() // its polls notice the loss of the leader on a quiet page
  const { by, stateAt } = useResponder()
  useReloadOnChange(stateAt !== undefined)

  const href = useLocation({ select: (location) => location.href })
  const managers = useManagers().data?.items ?? [] // loaded now, since this manager can't provide them later
  const others = managers
    .filter(({ name, address }) => name !== by && address)
    .map(({ name, address }) => ({ name, url: `https://${address}${href}` }))

  if (disconnected) return { kind: 'disconnected', since, others }
  return stateAt === undefined ? undefined : { kind: 'leaderless', since: stateAt, others: [] }
}

function outageText({ kind, since }: Outage, inDialog: boolean): string {
  const time = timeOfDay(since)
  if (kind === 'leaderless') {
    const age = since ? `since ${time}` : 'since this manager started'
    return `Read-only: the managers have had no leader ${age}. This data is from then. Running backups continue.`
  }

  const effect = inDialog
    ? 'Nothing can be saved until it is back. Your entries stay in this tab.'
    : 'You see the data from that time. The page reconnects automatically.'
  return `This manager has not responded since ${time}. ${effect}`
}

/**
 * Warns that the manager is not responding, or that the cluster has no leader. Dialogs repeat it,
 * since they cover the page.
 */
export function Banner({ inDialog = false }: { inDialog?: boolean }) {
  const outage = useContext(OutageContext)
  if (!outage) return null

  const target = inDialog ? '_blank' : undefined // this tab has the entries of the form
  return (
    <div className={inDialog ? 'banner banner-in-dialog' : 'banner'} role="alert">
      <IconAlert size={17} aria-hidden="true" />
      <span>
        {outageText(outage, inDialog)}
        {outage.others.map(({ name, url }, i) => (
          <span key={name}>
            {i === 0 ? ' Open this page on ' : ', '}
            <a href={url} target={target}>
              {name}
            </a>
          </span>
        ))}
      </span>
    </div>
  )
}

/** Loads all data again. Losing the leader changes the statuses of nodes and clients without an event. */
function useReloadOnChange(leaderless: boolean) {
  const queries = useQueryClient()
  const before = useRef(leaderless)
  useEffect(() => {
    if (before.current !== leaderless) void queries.invalidateQueries()
    before.current = leaderless
  }, [leaderless, queries])
}
