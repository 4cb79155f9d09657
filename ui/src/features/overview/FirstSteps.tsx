import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'
import { useProtection } from '../../components/alerts/protection'
import { IconCheck } from '../../components/icons'
import { newObject } from '../../components/page/search'

const query = { limit: 1 }

/** Leads an administrator through the set-up, and goes when all is done. */
export function FirstSteps() {
  const enabled = useRight('cluster:write')
  const clients = useProtection().data?.clients
  const receivers = useQuery({
    queryKey: keys.top('receivers', query),
    queryFn: () => unwrap(api.GET('/v1/receivers', { params: { query } })),
    enabled,
  }).data
  const copies = useQuery({
    queryKey: keys.stateCopies,
    queryFn: () => unwrap(api.GET('/v1/cluster/state-copies')),
    enabled,
  }).data
  if (!enabled || clients === undefined || !receivers || !copies) return null

  const steps = [
    {
      done: clients > 0,
      link: (
        <Link to="/clients" search={{ machine: newObject }}>
          Add a machine
        </Link>
      ),
      why: 'One pasted line on it sets up its backups.',
    },
    {
      done: receivers.total > 0,
      link: <Link to="/notifications">Add a receiver</Link>,
      why: 'It gets a message when a backup fails.',
    },
    {
      done: copies.status !== 'off',
      link: (
        <Link to="/settings" hash="state-copies">
          Set the passphrase
        </Link>
      ),
      why: 'It opens your backups if all managers are lost.',
    },
  ]
  if (steps.every(({ done }) => done)) return null

  return (
    <ol className="card card-pad first-steps" aria-label="First steps">
      {steps.map(({ done, link, why }, index) => (
        <li key={why}>
          <b>{done ? <IconCheck size={18} role="img" aria-label="Done" /> : index + 1}</b>
          <div>
            {link}
            <p className="cell-muted">{why}</p>
          </div>
        </li>
      ))}
    </ol>
  )
}
