import { TextInput } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useLocation } from '@tanstack/react-router'
import { useEffect, useRef } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { StateCopies } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { aDuration, wholeNumber } from '../../components/form/checks'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { StateCopiesFacts } from '../../components/nodes/StateCopiesFacts'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { apiDuration, shortDuration } from '../../text/durations'
import { makeKey, minPassphraseLength, passphraseProblem } from './passphrase'

/** Settings for the encrypted copies of the cluster's state. */
export function StateCopiesSettings() {
  const copies = useQuery({ queryKey: keys.stateCopies, queryFn: () => unwrap(api.GET('/v1/cluster/state-copies')) })
  const { hash } = useLocation()
  const section = useRef<HTMLElement>(null)
  const loaded = copies.data !== undefined
  useEffect(() => {
    if (loaded && hash === 'state-copies') section.current?.scrollIntoView()
  }, [loaded, hash])
  return (
    <section ref={section} className="card card-pad">
      <div className="card-head">
        <h2>State copies</h2>
      </div>
      <p>
        The managers store encrypted copies of the cluster’s state on the storages. If all managers are lost, you can
        recover the cluster with the passphrase and the directory of one storage. Keep the passphrase outside the grid:
        without it, the copies are unreadable.
      </p>
      {copies.error && <ErrorPanel problem={asProblem(copies.error)} onRetry={() => void copies.refetch()} />}
      {copies.data && (
        <>
          <StateCopiesFacts copies={copies.data} />
          <Form
            key={JSON.stringify([
              copies.data.every,
              copies.data.keep_last,
              copies.data.keep_daily,
              copies.data.rehearse_every,
            ])}
            copies={copies.data}
          />
        </>
      )}
    </section>
  )
}

function draftOf(copies: StateCopies) {
  return {
    first: '',
    second: '',
    every: shortDuration(copies.every),
    rehearse_every: shortDuration(copies.rehearse_every),
    keep_last: String(copies.keep_last),
    keep_daily: String(copies.keep_daily),
  }
}

type Draft = ReturnType<typeof draftOf>

/** Returns only the changed settings, without the passphrase. */
function changeOf(before: Draft, draft: Draft) {
  return {
    ...(draft.every !== before.every && { every: apiDuration(draft.every) }),
    ...(draft.rehearse_every !== before.rehearse_every && { rehearse_every: apiDuration(draft.rehearse_every) }),
    ...(draft.keep_last !== before.keep_last && { keep_last: Number(draft.keep_last) }),
    ...(draft.keep_daily !== before.keep_daily && { keep_daily: Number(draft.keep_daily) }),
  }
}

const fieldTexts = {
  every: { label: 'Copy the state every' },
  rehearse_every: { label: 'Rehearse a recovery every' },
  keep_last: { label: 'Latest copies to keep' },
  keep_daily: { label: 'Daily copies to keep' },
}

function Form({ copies }: { copies: StateCopies }) {
  const queries = useQueryClient()
  const cannotWrite = useDisabledReason('cluster:write')
  const form = useDraft('state-copies', () => draftOf(copies), ['first', 'second'])
  const { values: draft, before, set } = form
  const { busy, problem, send } = useSend()
  const hasNewPassphrase = draft.first !== '' || draft.second !== ''
  const passphraseError = hasNewPassphrase ? passphraseProblem(draft.first, draft.second) : undefined
  const body = changeOf(before, draft)
  const submit = () =>
    send(async () => {
      const key = hasNewPassphrase ? { key: await makeKey(draft.first) } : {}
      const now = await form.save({
        read: () => unwrap(api.GET('/v1/cluster/state-copies')),
        draftOf,
        write: ({ before, after, headers }) =>
          unwrap(api.PATCH('/v1/cluster/state-copies', { body: { ...changeOf(before, after), ...key }, headers })),
      })

      notifySuccess(hasNewPassphrase ? 'Passphrase set. The first copy is being created.' : 'Settings saved.')
      queries.setQueryData(keys.stateCopies, now)
      form.reset(draftOf(now))
    })
  return (
    <ChangeForm name="state-copies" className="dialog" onSubmit={submit} aria-label="State copies">
      <fieldset className="form-section" disabled={cannotWrite !== undefined}>
        <legend>{copies.status === 'off' ? 'Turn on state copies' : 'Change passphrase'}</legend>
        <div className="form-row">
          <TextInput
            type="password"
            label="Passphrase"
            description={`At least ${minPassphraseLength} characters`}
            autoComplete="new-password"
            value={draft.first}
            onChange={(e) => set({ first: e.currentTarget.value })}
          />
          <TextInput
            type="password"
            label="Repeat passphrase"
            description="Never leaves this browser"
            autoComplete="new-password"
            value={draft.second}
            onChange={(e) => set({ second: e.currentTarget.value })}
            error={draft.second !== '' && passphraseError}
          />
        </div>
      </fieldset>
      <fieldset className="form-section" disabled={cannotWrite !== undefined}>
        <legend>Schedule and retention</legend>
        <div className="form-row">
          <CheckedInput
            label="Copy the state every"
            error={problem?.fields.every}
            description="For example 1h; 0 turns it off"
            value={draft.every}
            check={aDuration}
            onChange={(text) => set({ every: text })}
          />
          <CheckedInput
            label="Rehearse a recovery every"
            error={problem?.fields.rehearse_every}
            description="For example 7d; 0 turns it off"
            value={draft.rehearse_every}
            check={aDuration}
            onChange={(text) => set({ rehearse_every: text })}
          />
        </div>
        <div className="form-row">
          <CheckedInput
            label="Latest copies to keep"
            error={problem?.fields.keep_last}
            inputMode="numeric"
            value={draft.keep_last}
            check={wholeNumber(0)}
            onChange={(text) => set({ keep_last: text })}
          />
          <CheckedInput
            label="Daily copies to keep"
            error={problem?.fields.keep_daily}
            inputMode="numeric"
            value={draft.keep_daily}
            check={wholeNumber(0)}
            onChange={(text) => set({ keep_daily: text })}
          />
        </div>
      </fieldset>
      {cannotWrite && <p className="cell-muted">{cannotWrite}</p>}
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={
          cannotWrite !== undefined ||
          passphraseError !== undefined ||
          (!hasNewPassphrase && Object.keys(body).length === 0)
        }
        problem={problem}
        draft={form}
        texts={fieldTexts}
        onCancel={form.restart}
        cancelLabel="Discard changes"
      />
    </ChangeForm>
  )
}
