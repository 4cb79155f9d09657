import { Link } from '@tanstack/react-router'
import type { Schemas } from '../../api/types'
import { useStorages } from '../../components/form/names'
import { capitalise, dateTime } from '../../text/format'

type Disk = Schemas['RemovableDisk']

const stateTexts: Record<string, string> = {
  away: 'Away',
  updating: 'Updating; leave it mounted',
  needed: 'In use; leave it mounted',
  released: 'Released; it can be unmounted',
  unusable: 'Unusable',
}

function stateText({ state, reason }: Disk): string {
  const text = stateTexts[state] ?? capitalise(state)
  return reason ? `${text} (${reason})` : text
}

function updateText({ updated_at, error }: Disk): string {
  const text = updated_at ? dateTime(updated_at) : 'Never'
  return error ? `${text}; the last update failed: ${error}` : text
}

function newestText({ newest_backup_at }: Disk): string {
  return newest_backup_at ? dateTime(newest_backup_at) : 'None'
}

/** Describes a removable disk for the details of its node. */
export function removableFacts(disk: Disk): [string, string][] {
  return [
    ['Removable disk', stateText(disk)],
    ['Last update', updateText(disk)],
    ['Newest backup', newestText(disk)],
    ['Copy of the state', disk.has_state ? 'Yes' : 'None, so it can’t recover the grid'],
  ]
}

/** Lists the removable disks of the grid, if it has any. */
export function RemovableDisks() {
  const storages = useStorages().data?.items ?? []
  const disks = storages.flatMap((node) => (node.removable ? [{ node, disk: node.removable }] : []))
  if (disks.length === 0) return null

  return (
    <div className="card table-scroll">
      <table className="plain-table" aria-label="Removable disks">
        <thead>
          <tr>
            <th>Removable disk</th>
            <th>Newest backup</th>
            <th>Last update</th>
            <th>State</th>
          </tr>
        </thead>
        <tbody>
          {disks.map(({ node, disk }) => (
            <tr key={node.id}>
              <td>
                <Link to="/nodes" search={{ node: node.name }}>
                  {node.name}
                </Link>
              </td>
              <td>{newestText(disk)}</td>
              <td className={disk.error ? 'is-text' : undefined}>{updateText(disk)}</td>
              <td className="is-text">{stateText(disk)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
