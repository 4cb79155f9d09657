import { Checkbox, Textarea, TextInput } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason, useMe, useRight } from '../../api/session'
import type { Settings } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { aDuration, wholeNumber } from '../../components/form/checks'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { Page } from '../../components/page/Page'
import { changeOf, draftOf } from './draft'
import { RecoveryKit } from './RecoveryKit'
import { StateCopiesSettings } from './StateCopiesForm'
import './settings.css'

/** Settings of the cluster and of the user's account. */
export function SettingsPage() {
  const canReadCluster = useRight('cluster:read')
  const settings = useQuery({
    queryKey: keys.all('settings'),
    queryFn: () => unwrap(api.GET('/v1/settings')),
    enabled: canReadCluster,
  })
  return (
    <Page title="Settings" note={canReadCluster ? 'Cluster settings and your account' : 'Your account'}>
      {settings.error && <ErrorPanel problem={asProblem(settings.error)} onRetry={() => void settings.refetch()} />}
      <div className="settings">
        {settings.data && <Form key={JSON.stringify(settings.data)} settings={settings.data} />}
        <Account />
        {canReadCluster && <RecoveryKit />}
        {
          canReadCluster && !settings.isPending && (
            <StateCopiesSettings />
          ) /* links scroll to it, so nothing may move it later */
        }
      </div>
    </Page>
  )
}

const intervalFields = [
  ['verify_every', 'Verify each repository', 'Reads stored data and checks it.'],
  ['drill_every', 'Run a restore drill for each task', 'Restores a sample of the latest backup and compares it.'],
  ['scrub_every', 'Scrub each storage', 'Reads all stored data of a repository on the storage.'],
  ['prune_every', 'Prune repositories', 'Frees the space of deleted backups.'],
] as const

const fieldTexts = {
  ...Object.fromEntries(intervalFields.map(([field, label]) => [field, { label: `${label} every` }])),
  verify_percent: { label: 'Data read per verification (%)' },
  drill_files: { label: 'Files per restore drill' },
  auto_balance: { label: 'Move data to even out the storages' },
  auto_extend: { label: 'Continue repositories on another storage' },
  console_urls: { label: 'Addresses' },
  zone: { label: 'Time zone' },
  bin_keep: { label: 'Keep deleted backups for' },
  audit_keep: { label: 'Keep entries for' },
}

function Form({ settings }: { settings: Settings }) {
  const queries = useQueryClient()
  const cannotWrite = useDisabledReason('cluster:write')
  const form = useDraft('settings', () => draftOf(settings))
  const { values: draft, before, set } = form
  const { busy, problem, send } = useSend()
  const body = changeOf(before, draft)
  const submit = () =>
    send(async () => {
      const now = await form.save({
        read: () => unwrap(api.GET('/v1/settings')),
        draftOf,
        write: ({ before, after, headers }) =>
          unwrap(api.PATCH('/v1/settings', { body: changeOf(before, after), headers })) as Promise<Settings>,
      })

      notifySuccess('Settings saved.')
      form.reset(draftOf(now))
      queries.setQueryData(keys.all('settings'), now)
    })
  return (
    <ChangeForm name="settings" className="card card-pad dialog" onSubmit={submit} aria-label="Cluster settings">
      <fieldset className="form-section" disabled={cannotWrite !== undefined}>
        <legend>Maintenance</legend>
        {intervalFields.map(([field, label, description]) => (
          <CheckedInput
            key={field}
            label={`${label} every`}
            error={problem?.fields[field]}
            description={`${description} For example 7d, 36h or 90m; 0 turns it off.`}
            inputWrapperOrder={['label', 'input', 'description', 'error']}
            value={draft[field]}
            check={aDuration}
            onChange={(text) => set({ [field]: text })}
          />
        ))}
        <div className="form-row">
          <CheckedInput
            label="Data read per verification (%)"
            error={problem?.fields.verify_percent}
            inputMode="numeric"
            value={draft.verify_percent}
            check={wholeNumber(0, 100)}
            onChange={(text) => set({ verify_percent: text })}
          />
          <CheckedInput
            label="Files per restore drill"
            error={problem?.fields.drill_files}
            inputMode="numeric"
            value={draft.drill_files}
            check={wholeNumber(0)}
            onChange={(text) => set({ drill_files: text })}
          />
        </div>
        <Checkbox
          label="Continue repositories on another storage when one is full"
          description="From 85 %, new data goes to another storage that the client may use. Stored data stays."
          checked={draft.auto_extend}
          onChange={(event) => set({ auto_extend: event.currentTarget.checked })}
        />
        <Checkbox
          label="Move data to even out the storages"
          description="Only between the disks of one site. Backups and restores go first."
          checked={draft.auto_balance}
          onChange={(event) => set({ auto_balance: event.currentTarget.checked })}
        />
      </fieldset>
      <fieldset className="form-section" disabled={cannotWrite !== undefined}>
        <legend>Bin</legend>
        <CheckedInput
          label="Keep deleted backups for"
          description="They can be undeleted for this long; 0 turns that off. It applies to later deletions."
          inputWrapperOrder={['label', 'input', 'description', 'error']}
          value={draft.bin_keep}
          check={aDuration}
          onChange={(text) => set({ bin_keep: text })}
          error={problem?.fields.bin}
        />
      </fieldset>
      <fieldset className="form-section" disabled={cannotWrite !== undefined}>
        <legend>Approvals</legend>
        <Checkbox
          label="Require a second user to grant destructive changes"
          description="Turning this off also needs a second user."
          checked={draft.required}
          onChange={(event) => set({ required: event.currentTarget.checked })}
        />
      </fieldset>
      <fieldset className="form-section" disabled={cannotWrite !== undefined}>
        <legend>Audit trail</legend>
        <CheckedInput
          label="Keep entries for"
          description="7d to 3650d. Older entries are deleted."
          inputWrapperOrder={['label', 'input', 'description', 'error']}
          value={draft.audit_keep}
          check={aDuration}
          onChange={(text) => set({ audit_keep: text })}
          error={problem?.fields.audit}
        />
      </fieldset>
      <fieldset className="form-section" disabled={cannotWrite !== undefined}>
        <legend>Reports</legend>
        <TextInput
          label="Time zone"
          description="Days begin at midnight in this zone, for example Europe/Berlin."
          inputWrapperOrder={['label', 'input', 'description', 'error']}
          value={draft.zone}
          onChange={(event) => set({ zone: event.currentTarget.value })}
          error={problem?.fields.zone}
        />
      </fieldset>
      <fieldset className="form-section" disabled={cannotWrite !== undefined}>
        <legend>Console</legend>
        <Textarea
          label="Addresses"
          description="Where people open this console, one per line. Providers and passkeys need them."
          inputWrapperOrder={['label', 'input', 'description', 'error']}
          autosize
          value={draft.console_urls}
          onChange={(event) => set({ console_urls: event.currentTarget.value })}
          error={problem?.fields.console}
        />
      </fieldset>
      {cannotWrite && <p className="cell-muted">{cannotWrite}</p>}
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={cannotWrite !== undefined || Object.keys(body).length === 0}
        problem={problem}
        draft={form}
        texts={fieldTexts}
        onCancel={form.restart}
        cancelLabel="Discard changes"
      />
    </ChangeForm>
  )
}

function Account() {
  const me = useMe()
  const rights = me.rights.filter((right) => right !== 'self') // everyone may change their own password
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Your account</h2>
      </div>
      <Details
        rows={[
          ['Name', me.user.name],
          ['Groups', me.groups.join(', ') || 'none'],
          ['Rights', me.rights.includes('*') ? 'all' : rights.join(', ') || 'none'],
        ]}
      />
      {rights.length === 0 && (
        <p className="drawer-reason">
          You are in no group that has rights, so you can’t see backups yet. Ask an administrator to add you to one.
        </p>
      )}
      {me.user.provider ? <p className="cell-muted">Your password is that of {me.user.provider}.</p> : <Password />}
    </section>
  )
}

function Password() {
  const [now, setNow] = useState('')
  const [next, setNext] = useState('')
  const [repeated, setRepeated] = useState('')
  const clear = () => [setNow, setNext, setRepeated].forEach((set) => set(''))
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      await unwrap(
        api.POST('/v1/me/password', {
          body: { old_password: now, new_password: next },
        }),
      )
      notifySuccess('Password changed. Your other sessions have ended.')
      clear()
    })
  return (
    <ChangeForm name="own-password" className="dialog" onSubmit={submit} aria-label="Change password">
      <TextInput
        type="password"
        label="Current password"
        autoComplete="current-password"
        value={now}
        onChange={(e) => setNow(e.currentTarget.value)}
        error={problem?.fields.old_password}
      />
      <TextInput
        type="password"
        label="New password"
        description="At least 12 characters. Your other sessions will end."
        autoComplete="new-password"
        value={next}
        onChange={(e) => setNext(e.currentTarget.value)}
        error={problem?.fields.new_password}
      />
      <CheckedInput
        type="password"
        label="Repeat new password"
        value={repeated}
        check={(text) => (text === next ? undefined : 'The passwords don’t match')}
        onChange={setRepeated}
      />
      <FormFoot
        submitLabel="Change password"
        busy={busy}
        disabled={now === '' || next === ''}
        problem={problem}
        onCancel={clear}
        cancelLabel="Clear"
      />
    </ChangeForm>
  )
}
