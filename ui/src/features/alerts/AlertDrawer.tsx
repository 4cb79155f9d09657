import { Button } from '@mantine/core'
import { useState } from 'react'
import { useAlerts, useDisabledReason } from '../../api/session'
import type { Alert } from '../../api/types'
import { alertKind, pageOf, stepLabel, targetOf } from '../../components/alerts/alerts'
import { isMissedEnrolment } from '../../components/alerts/enrolment'
import { Remedy } from '../../components/alerts/Remedy'
import { TargetLink } from '../../components/alerts/TargetLink'
import { Drawer } from '../../components/dialog/Dialog'
import { MoveButton } from '../../components/moves/MoveDialog'
import { MovesCard } from '../../components/moves/Moves'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Code } from '../../components/page/Details'
import { useServers } from '../../components/sesam/servers'
import { StateBadge } from '../../components/status/StateBadge'
import { alertStates, lookOf } from '../../components/status/states'
import { count } from '../../text/format'
import { CancelEnrolment } from './CancelEnrolment'
import { RecoveryButton } from './RecoveryDialog'
import { SilenceDialog } from './SilenceDialog'
import { ActiveSilence } from './Silences'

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

const maxLinks = 10

function Links({ title, alerts }: { title: string; alerts: Alert[] }) {
  if (alerts.length === 0) return null
  return (
    <section className="alert-next" aria-label={title}>
      <h3>{title}</h3>
      {alerts.slice(0, maxLinks).map((alert) => (
        <TargetLink key={alert.id + alert.text} to={{ page: 'alerts', search: { alert: alert.id } }}>
          {alert.harm}
        </TargetLink>
      ))}
      {alerts.length > maxLinks && <p>and {count(alerts.length - maxLinks)} more</p>}
    </section>
  )
}

function Body({ alert }: { alert: Alert }) {
  const all = useAlerts().data?.items ?? []
  const server = useServers().find(({ id }) => id === alert.object.id)?.name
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
      <Links title="Caused by" alerts={all.filter((other) => other.id === alert.caused_by)} />
      <section className="alert-next" aria-label="Next step">
        <h3>Next step</h3>
        <p>{alert.next_step}</p>
        {alert.command && <Code>{alert.command}</Code>}
        <div className="alert-buttons">
          <MainButton alert={alert} />
          {server && alert.kind === 'node_offline' && <MoveButton from={server}>Move clients…</MoveButton>}
          {server && alert.kind === 'definitions_lost' && (
            <MoveButton from={server} to={server}>
              Bring back or move…
            </MoveButton>
          )}
          {isMissedEnrolment(alert) && <CancelEnrolment client={alert.object.name} />}
          {alert.related && <TargetLink to={pageOf(alert.related)}>Show backup</TargetLink>}
        </div>
      </section>
      {server && alert.kind === 'move_unfinished' && <MovesCard server={server} />}
      <Links title="Consequences" alerts={all.filter((other) => other.caused_by === alert.id)} />
      <Silence alert={alert} />
    </div>
  )
}

function MainButton({ alert }: { alert: Alert }) {
  if (alert.kind === 'files_encrypted') return <RecoveryButton />
  if (!alert.action) {
    return <Button renderRoot={(props) => <TargetLink to={targetOf(alert)} {...props} />}>{stepLabel(alert)}</Button>
  }

  return (
    <>
      <Remedy action={alert.action} about={alert.object.name || 'the cluster'} variant="filled" />
      <TargetLink to={targetOf(alert)}>{stepLabel(alert)}</TargetLink>
    </>
  )
}

function Silence({ alert }: { alert: Alert }) {
  const [open, setOpen] = useState(false)
  const reason = useDisabledReason('backups:run')
  if (alert.silence) {
    return (
      <section className="alert-silence">
        <ActiveSilence id={alert.id} silence={alert.silence} />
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
