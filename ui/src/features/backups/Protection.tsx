import { TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Backup } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { Action } from '../../components/page/Action'
import { notifySuccess } from '../../components/page/notify'
import { dayLimit } from '../../text/days'
import { dateTime } from '../../text/format'

type Change = { pinned?: boolean; hold?: { until?: string; reason?: string } }

function protect({ id }: Backup, body: Change) {
  return unwrap(api.PATCH('/v1/backups/{backup}', { params: { path: { backup: id } }, body }))
}

/** Describes why a backup can't be deleted, or returns "" if it can. */
export function keptText(backup: Pick<Backup, 'pinned' | 'hold' | 'until'>, now: number): string {
  const kept: string[] = []
  if (backup.pinned) kept.push('pinned: never expires and can’t be deleted')
  if (backup.hold && Date.parse(backup.hold.until) > now) {
    const { until, by, reason } = backup.hold
    kept.push(`on hold until ${dateTime(until)} by ${by.replace(/^user:/, '')}${reason ? `: ${reason}` : ''}`)
  }
  return kept.join('; ')
}

/** Buttons to pin a backup or place it on hold, and to undo that. */
export function ProtectActions({ backup }: { backup: Backup }) {
  const cannotProtect = useDisabledReason('data:write')
  const cannotRelease = useDisabledReason('backups:delete')
  const [open, setOpen] = useState<'hold' | 'unpin' | 'lift'>()
  const close = () => setOpen(undefined)
  const pin = async () => {
    await protect(backup, { pinned: true })
    notifySuccess('Backup pinned. It never expires and can’t be deleted.')
  }
  return (
    <>
      {backup.pinned ? (
        <Action onClick={() => setOpen('unpin')} disabledReason={cannotRelease ?? cannotProtect}>
          Unpin…
        </Action>
      ) : (
        <Action send={pin} disabledReason={cannotProtect}>
          Pin
        </Action>
      )}
      {backup.hold ? (
        <Action onClick={() => setOpen('lift')} disabledReason={cannotRelease ?? cannotProtect}>
          Release hold…
        </Action>
      ) : (
        <Action onClick={() => setOpen('hold')} disabledReason={cannotProtect}>
          Place hold…
        </Action>
      )}
      <Modal opened={open === 'hold'} onClose={close} title="Place backup on hold" size={440}>
        {open === 'hold' && <HoldForm backup={backup} onClose={close} />}
      </Modal>
      <ConfirmTyped
        opened={open === 'unpin'}
        onClose={close}
        title="Unpin this backup?"
        confirmLabel="Unpin"
        cancelLabel="Keep pinned"
        onConfirm={() => protect(backup, { pinned: false })}
      >
        <p>The backup can then be deleted, and it expires according to the retention of its task.</p>
      </ConfirmTyped>
      <ConfirmTyped
        opened={open === 'lift'}
        onClose={close}
        title="Release the hold?"
        confirmLabel="Release hold"
        cancelLabel="Keep hold"
        onConfirm={() => protect(backup, { hold: {} })}
      >
        <p>The backup can then be deleted, and it expires according to the retention of its task.</p>
        <p>
          The hold was placed by {backup.hold?.by.replace(/^user:/, '')}
          {backup.hold?.reason ? `: ${backup.hold.reason}` : ''}.
        </p>
      </ConfirmTyped>
    </>
  )
}

function HoldForm({ backup, onClose }: { backup: Backup; onClose: () => void }) {
  const form = useDraft(`backups/${backup.id}/hold`, { until: '', reason: '' })
  const { until, reason } = form.values
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      await protect(backup, { hold: { until: dayLimit(until, true)[0], reason: reason.trim() } })
      notifySuccess('Backup on hold. Until then, it does not expire and can’t be deleted.')
      form.forget()
      onClose()
    })
  return (
    <ChangeForm name="backups-protection" className="dialog" onSubmit={submit}>
      <TextInput
        type="date"
        label="Last day of the hold"
        value={until}
        onChange={(event) => form.set({ until: event.currentTarget.value })}
        error={problem?.fields.until}
        data-autofocus
      />
      <TextInput
        label="Reason"
        error={problem?.fields.reason}
        placeholder="Such as a lawsuit or an audit"
        value={reason}
        onChange={(event) => form.set({ reason: event.currentTarget.value })}
        autoComplete="off"
      />
      <FormFoot
        submitLabel="Place hold"
        busy={busy}
        disabled={until === ''}
        problem={problem}
        draft={form}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
