import type { StateCopies } from '../../api/types'
import { bytes } from '../../text/format'
import { Ago } from '../page/Ago'
import { Details } from '../page/Details'

const stateNotices = {
  off: {
    tone: 'blue',
    text:
      'State copies are off because no passphrase is set. ' +
      'If all managers are lost, you can only recover from a saved recovery kit or snapshot.',
  },
  waiting: { tone: 'blue', text: 'The first copy is being created and tested.' },
  good: { tone: 'green', text: 'The cluster can be recovered from its storages.' },
  failing: { tone: 'red', text: '' },
}

/** Shows the latest copy of the cluster's state and the result of the last recovery rehearsal. */
export function StateCopiesFacts({ copies }: { copies: StateCopies }) {
  const { tone, text } = stateNotices[copies.status as keyof typeof stateNotices] ?? stateNotices.good
  const { newest, rehearsal } = copies
  return (
    <>
      <p className={`may-answer tone-${tone}`}>{copies.problem ?? text}</p>
      {newest && (
        <Details
          rows={[
            ['Latest copy', <Ago key="copy" at={newest.stored_at} />],
            ['Size', bytes(newest.bytes)],
            ['Stored on', newest.storages.join(', ')],
            ['Last recovery rehearsal', rehearsal ? <Ago key="rehearsal" at={rehearsal.at} /> : 'none yet'],
            ['Rehearsal result', rehearsal ? (rehearsal.ok ? 'passed' : (rehearsal.error ?? 'failed')) : '–'],
          ]}
        />
      )}
    </>
  )
}
