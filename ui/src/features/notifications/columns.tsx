import type { Notification, Receiver } from '../../api/types'
import type { Column } from '../../components/list/column'
import { Ago } from '../../components/page/Ago'
import { StateBadge } from '../../components/status/StateBadge'
import { deliveryStates, lookOf, switchStates } from '../../components/status/states'

/** Returns where the notifications of a receiver go. */
export const destinationOf = (receiver: Receiver) => receiver.to.join(', ') || receiver.url

export function ReceiverBadge({ receiver }: { receiver: Receiver }) {
  return <StateBadge look={receiver.enabled ? switchStates.enabled : switchStates.disabled} />
}

export function DeliveryBadge({ notification }: { notification: Notification }) {
  return <StateBadge look={lookOf(deliveryStates, notification.status)} />
}

const severityLabels: Record<string, string> = { critical: 'Critical', warning: 'Critical and warnings', notice: 'All' }

export const receiverColumns: Column<Receiver>[] = [
  { id: 'name', title: 'Name', width: 'minmax(140px, 1fr)', sort: 'name', cell: (r) => <b>{r.name}</b> },
  { id: 'state', title: 'State', width: '108px', cell: (r) => <ReceiverBadge receiver={r} /> },
  {
    id: 'to',
    title: 'Sent to',
    width: 'minmax(200px, 2fr)',
    cell: (r) => <span title={destinationOf(r)}>{destinationOf(r)}</span>,
  },
  { id: 'alerts', title: 'Alerts', width: 'minmax(150px, 1fr)', cell: (r) => severityLabels[r.severity] ?? r.severity },
  { id: 'hours', title: 'Hours', width: '120px', cell: (r) => r.hours || 'Whole day' },
  { id: 'report', title: 'Daily report', width: '110px', cell: (r) => r.report_at || 'None' },
]

export const notificationColumns: Column<Notification>[] = [
  { id: 'created', title: 'Created', width: '100px', sort: 'created_at', cell: (n) => <Ago at={n.created_at} /> },
  { id: 'status', title: 'Delivery', width: '118px', cell: (n) => <DeliveryBadge notification={n} /> },
  { id: 'receiver', title: 'Receiver', width: 'minmax(120px, 1fr)', cell: (n) => n.receiver },
  {
    id: 'subject',
    title: 'Subject',
    width: 'minmax(260px, 3fr)',
    cell: (n) => <span title={n.subject}>{n.subject}</span>,
  },
  {
    id: 'error',
    title: 'Problem',
    essential: true,
    width: 'minmax(140px, 2fr)',
    cell: (n) => <span title={n.error}>{n.error}</span>,
  },
]
