import { TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { notifySuccess } from '../../components/page/notify'
import { saveFile } from '../../components/page/saveFile'
import { kitBody, makeKey, minPassphraseLength, passphraseProblem } from './passphrase'

/** Time in ms for the browser to save the file before its memory is released. */
const saveTime = 60_000

/** Creates a recovery kit, encrypted with a passphrase. */
export function RecoveryKit() {
  const cannotWrite = useDisabledReason('cluster:write')
  const [first, setFirst] = useState('')
  const [second, setSecond] = useState('')
  const { busy, problem, send } = useSend()
  const passphraseError = passphraseProblem(first, second)
  const clear = () => {
    setFirst('')
    setSecond('')
  }
  const submit = () =>
    send(async () => {
      const body = await kitBody(await makeKey(first))
      const kit = await unwrap(api.POST('/v1/cluster/recovery-kit', { body, parseAs: 'blob' }))
      const address = URL.createObjectURL(kit as unknown as Blob)
      saveFile(address, 'kit')
      setTimeout(() => URL.revokeObjectURL(address), saveTime)
      notifySuccess('Recovery kit saved. Store it outside the grid, and keep the passphrase in a separate place.')
      clear()
    })
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>Recovery kit</h2>
      </div>
      <p>
        A recovery kit is one file with everything needed to recover the cluster if all managers are lost: the state,
        the certificate authority and the secrets. Anyone who has the file and its passphrase can read every backup.
      </p>
      <ChangeForm name="recovery-kit" className="dialog" onSubmit={submit} aria-label="Recovery kit">
        <fieldset className="form-section" disabled={cannotWrite !== undefined}>
          <legend>Create recovery kit</legend>
          <div className="form-row">
            <TextInput
              type="password"
              label="Kit passphrase"
              description={`At least ${minPassphraseLength} characters`}
              autoComplete="new-password"
              value={first}
              onChange={(e) => setFirst(e.currentTarget.value)}
            />
            <TextInput
              type="password"
              label="Repeat passphrase"
              description="Never leaves this browser"
              autoComplete="new-password"
              value={second}
              onChange={(e) => setSecond(e.currentTarget.value)}
              error={second !== '' && passphraseError}
            />
          </div>
        </fieldset>
        {cannotWrite && <p className="cell-muted">{cannotWrite}</p>}
        <FormFoot
          submitLabel="Download kit"
          busy={busy}
          disabled={cannotWrite !== undefined || passphraseError !== undefined}
          problem={problem}
          onCancel={clear}
          cancelLabel="Clear"
        />
      </ChangeForm>
    </section>
  )
}
