import { SegmentedControl } from '@mantine/core'
import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { type Listing, useList } from '../../api/list'
import { useDisabledReason } from '../../api/session'
import type { Notification, Receiver } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Drawer } from '../../components/dialog/Dialog'
import { IconPlus } from '../../components/icons'
import { DataGrid } from '../../components/list/DataGrid'
import { FilterBar } from '../../components/list/FilterBar'
import { Action } from '../../components/page/Action'
import { Details } from '../../components/page/Details'
import { Empty } from '../../components/page/Empty'
import { notifyError, notifySuccess } from '../../components/page/notify'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { dateTime } from '../../text/format'
import { DeliveryBadge, destinationOf, notificationColumns, ReceiverBadge, receiverColumns } from './columns'
import { MailServerDialog, useMailServer } from './MailServerForm'
import { ReceiverForm } from './ReceiverForm'
import { notificationSearch } from './search'

interface Params {
  q?: string
  sort: string
}

// The event stream does not report receivers and notifications.
const rules = { pollInterval: 10_000, matches: () => true, mayMoveRow: () => false }
const receivers: Listing<Receiver, Params> = {
  ...rules,
  noun: 'receivers',
  fetch: (query) => unwrap(api.GET('/v1/receivers', { params: { query } })),
}
const notifications: Listing<Notification, Params> = {
  ...rules,
  noun: 'notifications',
  fetch: (query) => unwrap(api.GET('/v1/notifications', { params: { query } })),
}

/** Lists the receivers of alerts and the notifications that were sent. */
export function NotificationsPage() {
  const [search, setSearch] = useSearchState(notificationSearch)
  const cannotWrite = useDisabledReason('cluster:write')
  const [editing, setEditing] = useState<Receiver | 'new'>()
  const [mail, setMail] = useState(false)
  const server = useMailServer().data
  const sent = search.kind === 'sent'
  return (
    <Page
      title="Notifications"
      note={
        server?.address
          ? `E-mails are sent through ${server.address}`
          : 'Messages about alerts. To send e-mails, set up a mail server.'
      }
      actions={
        <>
          <SegmentedControl
            size="xs"
            aria-label="List"
            data={[
              { value: 'receivers', label: 'Receivers' },
              { value: 'sent', label: 'Sent' },
            ]}
            value={search.kind}
            onChange={(kind) => setSearch({ kind, q: '', sort: 'name' }, { push: true })}
          />
          <Action onClick={() => setMail(true)} disabledReason={cannotWrite}>
            Mail server
          </Action>
          <Action
            variant="filled"
            leftSection={<IconPlus size={16} />}
            onClick={() => setEditing('new')}
            disabledReason={cannotWrite}
          >
            Add receiver
          </Action>
        </>
      }
      fullHeight
    >
      {sent ? <Sent /> : <Receivers onEdit={setEditing} />}
      <ReceiverForm receiver={editing} onClose={() => setEditing(undefined)} />
      <MailServerDialog opened={mail} onClose={() => setMail(false)} />
    </Page>
  )
}

function Receivers({ onEdit }: { onEdit: (receiver: Receiver | 'new') => void }) {
  const [{ q, sort }, setSearch] = useSearchState(notificationSearch)
  const list = useList(
    receivers,
    useMemo(() => ({ q: q || undefined, sort }), [q, sort]),
  )
  const cannotWrite = useDisabledReason('cluster:write')
  const [openedId, setOpenedId] = useState('')
  const opened = list.rows.find(({ id }) => id === openedId)
  const clear = () => setSearch({ q: '' })
  return (
    <div className="card card-fills">
      <FilterBar
        hint="Name or address"
        text={q}
        onText={(text) => setSearch({ q: text })}
        filtered={q !== ''}
        onClear={clear}
      >
        {null}
      </FilterBar>
      <DataGrid
        noun="receiver"
        list={list}
        columns={receiverColumns}
        card={(r) => (
          <>
            <span className="card-name">{r.name}</span>
            <ReceiverBadge receiver={r} />
            <span className="card-note">{destinationOf(r)}</span>
          </>
        )}
        nameOf={(r) => r.name}
        sort={sort}
        onSort={(field) => setSearch({ sort: field })}
        onOpen={({ id }) => setOpenedId(id)}
        openedId={openedId}
        filtered={q !== ''}
        onClear={clear}
        empty={
          <Empty
            title="No receivers yet"
            action="Add receiver"
            onAction={() => onEdit('new')}
            disabledReason={cannotWrite}
          >
            Add an e-mail address, a chat service or a webhook to be notified about alerts.
          </Empty>
        }
      />
      <ReceiverDrawer receiver={opened} onClose={() => setOpenedId('')} onEdit={onEdit} />
    </div>
  )
}

function ReceiverDrawer({
  receiver,
  onClose,
  onEdit,
}: {
  receiver: Receiver | undefined
  onClose: () => void
  onEdit: (receiver: Receiver) => void
}) {
  const cannotWrite = useDisabledReason('cluster:write')
  const [removing, setRemoving] = useState<Receiver>()
  const test = async (r: Receiver) => {
    await unwrap(api.POST('/v1/receivers/{receiver}/test', { params: { path: { receiver: r.id } } })).then(
      () => notifySuccess(`Test message sent to ${r.name}.`),
      (thrown) => notifyError(`The test of ${r.name} has failed`, thrown),
    )
  }
  const remove = async () => {
    await unwrap(api.DELETE('/v1/receivers/{receiver}', { params: { path: { receiver: removing!.id } } }))
    notifySuccess(`Receiver ${removing!.name} removed.`)
  }
  const closeThen = (next: () => void) => {
    onClose()
    next()
  }
  return (
    <>
      <Drawer
        opened={receiver !== undefined}
        onClose={onClose}
        size={470}
        title={
          <span className="drawer-title">
            {receiver && (
              <>
                {receiver.name} <ReceiverBadge receiver={receiver} />
              </>
            )}
          </span>
        }
      >
        {receiver && (
          <div className="drawer">
            <div className="drawer-actions">
              <Action send={() => test(receiver)} disabledReason={cannotWrite}>
                Send test message
              </Action>
              <Action onClick={() => closeThen(() => onEdit(receiver))} disabledReason={cannotWrite}>
                Edit
              </Action>
              <Action
                variant="subtle"
                color="danger"
                onClick={() => closeThen(() => setRemoving(receiver))}
                disabledReason={cannotWrite}
              >
                Remove…
              </Action>
            </div>
            <Details
              rows={[
                ['Sent to', destinationOf(receiver)],
                ['Types of alerts', receiver.alerts.join(', ') || 'all'],
                ['Days', receiver.weekdays.join(', ') || 'every day'],
                ['Hours', receiver.hours || 'whole day'],
                ['Daily report', receiver.report_at || 'none'],
                ['Monthly report', receiver.monthly_report ? 'yes' : 'no'],
                ['Time zone', receiver.zone],
              ]}
            />
          </div>
        )}
      </Drawer>
      <ConfirmTyped
        opened={removing !== undefined}
        onClose={() => setRemoving(undefined)}
        title={`Remove receiver ${removing?.name ?? ''}?`}
        confirmLabel="Remove"
        onConfirm={remove}
      >
        <p>It gets no more notifications.</p>
      </ConfirmTyped>
    </>
  )
}

function Sent() {
  const [{ q, ...search }, setSearch] = useSearchState(notificationSearch)
  const sort = search.sort === 'created_at' ? search.sort : '-created_at' // notifications can't be sorted by name
  const [opened, setOpened] = useState<Notification>()
  const list = useList(
    notifications,
    useMemo(() => ({ q: q || undefined, sort }), [q, sort]),
  )
  const clear = () => setSearch({ q: '' })
  return (
    <div className="card card-fills">
      <DataGrid
        noun="notification"
        list={list}
        columns={notificationColumns}
        card={(n) => (
          <>
            <span className="card-name">{n.subject}</span>
            <DeliveryBadge notification={n} />
            <span className="card-note">{n.error || n.receiver}</span>
          </>
        )}
        nameOf={(n) => n.subject}
        sort={sort}
        onSort={(field) => setSearch({ sort: field })}
        onOpen={setOpened}
        openedId={opened?.id}
        filtered={q !== ''}
        onClear={clear}
        empty={<Empty title="Nothing sent yet">Notifications appear here with their delivery status.</Empty>}
      />
      <Drawer
        opened={opened !== undefined}
        onClose={() => setOpened(undefined)}
        size={470}
        title={
          <span className="drawer-title">
            {opened && (
              <>
                Notification <DeliveryBadge notification={opened} />
              </>
            )}
          </span>
        }
      >
        {opened && (
          <Details
            rows={[
              ['Subject', opened.subject],
              ['Receiver', opened.receiver],
              ['Created', dateTime(opened.created_at)],
              ['Delivered', opened.arrived_at ? dateTime(opened.arrived_at) : 'not yet'],
              ['Failed attempts', String(opened.attempts)],
              ['Next attempt', opened.retry_at ? dateTime(opened.retry_at) : 'none'],
              ['Problem', opened.error || 'none'],
            ]}
          />
        )}
      </Drawer>
    </div>
  )
}
