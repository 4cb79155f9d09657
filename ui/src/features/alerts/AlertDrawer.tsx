import { Button } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Alert } from '../../api/types'
import { alertKind, pageOf, stepLabel, targetOf } from '../../components/alerts/alerts'
import { Remedy } from '../../components/alerts/Remedy'
import { TargetLink } from '../../components/alerts/TargetLink'
import { Drawer } from '../../components/dialog/Dialog'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Code } from '../../components/page/Details'
import { notifyError, notifySuccess } from '../../components/page/notify'
import { StateBadge } from '../../components/status/StateBadge'
import { alertStates, lookOf } from '../../components/status/states'
import { dateTime } from '../../text/format'
import { SilenceDialog } from './SilenceDialog'

interface Props {
  /** The alert, or undefined if the drawer is closed. */
  alert: Alert | undefined
  /** The alert that was asked for no longer exists. */
  solved: boolean
  onClose: () => void
}

/** Shows one alert: its harm, its cause and its next step, with buttons for that step. */
export function AlertDrawer({ alert, solved, onClose }: Props) {
  return (
    <Drawer
      opened={alert !== undefined || solved}
      onClose={onClose}
      size={480}
      title={<span className="drawer-title">{alert ? alertKind(alert.kind) : 'Alert'}</span>}
    >
      {alert && <Body alert={alert} />}
      {!alert && <p>This problem is solved.</p>}
    </Drawer>
  )
}

function Body({ alert }: { alert: Alert }) {
  return (
    <div className="alert-details">
      <p className="alert-state">
        <StateBadge look={lookOf(alertStates, alert.severity)} />
        {alert.since && (
          <span className="cell-muted">
            <Ago at={alert.since} />
          </span>
        )}
      </p>
      <p className="alert-harm">{alert.harm}</p>
      {alert.cause && <p>{alert.cause}</p>}
      <section className="alert-next" aria-label="Next step">
        <h3>Next step</h3>
        <p>{alert.next_step}</p>
        {alert.command && <Code>{alert.command}</Code>}
        <div className="alert-buttons">
          {alert.action ? (
            <>
              <Remedy action={alert.action} about={alert.object.name || 'the cluster'} variant="filled" />
              <TargetLink to={targetOf(alert)}>{stepLabel(alert)}</TargetLink>
            </>
          ) : (
            <Button renderRoot={(props) => <TargetLink to={targetOf(alert)} {...props} />}>{stepLabel(alert)}</Button>
          )}
          {alert.related && <TargetLink to={pageOf(alert.related)}>Show backup</TargetLink>}
        </div>
      </section>
      <Silence alert={alert} />
    </div>
  )
}

function Silence({ alert }: { alert: Alert }) {
  const queries = useQueryClient()
  const [open, setOpen] = useState(false)
  const reason = useDisabledReason('backups:run')
  const endSilence = async () => {
    try {
      await unwrap(api.DELETE('/v1/alerts/{alert}/silence', { params: { path: { alert: alert.id } } }))
      await queries.invalidateQueries({ queryKey: keys.all('alerts') })
      notifySuccess('Notifications about this alert are sent again.')
    } catch (thrown) {
      notifyError('The silence was not ended', thrown)
    }
  }
  if (alert.silence) {
    const { by, until, reason: why } = alert.silence
    return (
      <section className="alert-silence">
        <p>
          Silenced by {by} {until ? `until ${dateTime(until)}` : 'until the problem is solved'}
          {why && `: ${why}`}
        </p>
        <Action onClick={() => void endSilence()} disabledReason={reason}>
          End silence
        </Action>
      </section>
    )
  }
  return (
    <section className="alert-silence">
      <p className="cell-muted">Do you know about this problem already? Then you can stop its notifications.</p>
      <Action onClick={() => setOpen(true)} disabledReason={reason}>
        Silence…
      </Action>
      <SilenceDialog alert={alert} opened={open} onClose={() => setOpen(false)} />
    </section>
  )
}
