import { api, unwrap } from '../../api/client'
import { useAlerts, useDisabledReason } from '../../api/session'
import type { Alert } from '../../api/types'
import { alertKind } from '../../components/alerts/alerts'
import { Action } from '../../components/page/Action'
import { notifySuccess } from '../../components/page/notify'
import { dateTime } from '../../text/format'

/** Says who has silenced an alert, and offers to end that. */
export function ActiveSilence({ id, silence }: { id: string; silence: NonNullable<Alert['silence']> }) {
  const disabledReason = useDisabledReason('backups:run')
  const end = async () => {
    await unwrap(api.DELETE('/v1/alerts/{alert}/silence', { params: { path: { alert: id } } }))
    notifySuccess('Notifications about this alert are sent again.')
  }
  const { by, until, reason } = silence
  return (
    <>
      <p>
        Silenced by {by} {until ? `until ${dateTime(until)}` : 'until the problem is solved'}
        {reason && `: ${reason}`}
      </p>
      <Action send={end} disabledReason={disabledReason}>
        End silence
      </Action>
    </>
  )
}

/** Lists the silences that have outlasted their alerts. */
export function IdleSilences() {
  const all = useAlerts().data?.idle_silences
  if (!all) return null
  return (
    <section className="card card-pad idle-silences">
      <div className="card-head">
        <h2>Solved, but still silenced</h2>
      </div>
      {all.map(({ id, kind, object, silence }) => (
        <div key={id} className="alert-buttons">
          <b>
            {alertKind(kind)}: {object.name || 'the cluster'}
          </b>
          <ActiveSilence id={id} silence={silence} />
        </div>
      ))}
    </section>
  )
}
