import { Link } from '@tanstack/react-router'
import type { Certificate } from '../../api/types'
import { dateTime } from '../../text/format'
import { useNow } from '../hooks'
import { StateBadge } from '../status/StateBadge'
import { certificateStates, lookOf } from '../status/states'

type Port = NonNullable<Certificate['servers']>[number]

export const portNames: Record<string, string> = { rest: 'REST port', data: 'Data port' }

/** The alert certificate_ends appears this long before the end. */
const warningTime = 14 * 24 * 3600_000

function portState(port: Port, now: number): string {
  if (!['in-step', 'own'].includes(port.status) || !port.not_after) return port.status
  const left = Date.parse(port.not_after) - now
  if (left <= 0) return 'ended'
  return left < warningTime ? 'ends' : port.status
}

/** Shows whether a port of a SEP sesam server presents its wanted certificate, and when its chain ends. */
export function PortCertificate({ port }: { port: Port }) {
  const now = useNow()
  return (
    <>
      <StateBadge look={lookOf(certificateStates, portState(port, now))} />{' '}
      {port.not_after && (
        <Link to="/certificates" search={{ certificate: port.presented ?? port.wanted }} className="plain-link">
          valid until {dateTime(port.not_after)}
        </Link>
      )}
      {port.ends_first && <div className="cell-muted">Its issuer {port.ends_first} expires first.</div>}
      {port.reason && <div className="cell-muted">{port.reason}</div>}
    </>
  )
}
