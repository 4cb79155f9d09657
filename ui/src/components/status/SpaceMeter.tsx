import { bytes, percent } from '../../text/format'
import { Meter } from './Meter'

/** The space of one or more storages, in bytes. Other data on their disks is neither used nor free. */
export interface Space {
  total: number
  /** By backups. */
  used: number
  free: number
}

/** Share of a disk from which it is highlighted. */
const nearlyFull = 0.9

/** Says how full the storages are, with whatever data: "95 %". */
export function fullPercent({ total, free }: Space): string {
  return percent(total - free, total)
}

function otherBytes({ total, used, free }: Space): number {
  return Math.max(0, total - used - free)
}

/** Names the three parts of the space. */
export function spaceText(space: Space): string {
  return `${bytes(space.used)} backups, ${bytes(otherBytes(space))} other, ${bytes(space.free)} free`
}

/** A bar of backups, other data and free space. */
export function SpaceMeter({ space }: { space: Space }) {
  const full = space.total - space.free > nearlyFull * space.total
  return (
    <Meter
      label={`${fullPercent(space)} full: ${spaceText(space)}`}
      total={space.total}
      parts={[
        { key: 'backups', count: space.used, tone: full ? 'red' : 'accent' },
        { key: 'other', count: otherBytes(space), tone: full ? 'amber' : 'grey' },
      ]}
    />
  )
}
