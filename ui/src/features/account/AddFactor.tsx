import { TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Schemas } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { Code } from '../../components/page/Details'
import { createPasskey } from '../auth/passkey'

interface Props {
  offer: Schemas['FactorOffer']
  onAdded: (factors: Schemas['Factors']) => void
  onCancel: () => void
}

/** Lets a device show that it can be a second factor. */
export function AddFactor({ offer, onAdded, onCancel }: Props) {
  const [name, setName] = useState('')
  const [code, setCode] = useState('')
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const proof = offer.passkey ? { passkey: await createPasskey(offer.passkey) } : { code }
      onAdded(await unwrap(api.POST('/v1/me/factors', { body: { ticket: offer.ticket, name: name.trim(), ...proof } })))
    })

  return (
    <ChangeForm name="add-factor" className="dialog" onSubmit={submit}>
      <TextInput
        label="Name of the device"
        placeholder="Optional"
        value={name}
        onChange={(event) => setName(event.currentTarget.value)}
        data-autofocus
      />
      {offer.secret && (
        <>
          <img className="account-qr" src={offer.image} alt="QR code with the secret" width={200} height={200} />
          <p>
            Scan this with your app, or type the secret: <Code>{offer.secret}</Code>
          </p>
          <TextInput
            label="Code that the app shows"
            inputMode="numeric"
            autoComplete="one-time-code"
            value={code}
            onChange={(event) => setCode(event.currentTarget.value)}
            error={problem?.fields.code}
          />
        </>
      )}
      <FormFoot submitLabel="Add" busy={busy} problem={problem} onCancel={onCancel} />
    </ChangeForm>
  )
}
